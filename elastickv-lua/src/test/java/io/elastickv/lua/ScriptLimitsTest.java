package io.elastickv.lua;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.lua.internal.vm.LimitExceededException;
import io.elastickv.lua.internal.vm.LimitExceededException.Limit;
import io.elastickv.lua.internal.vm.MemoryPool;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.script.CompiledScript;
import io.elastickv.redis.internal.script.ScriptLimits;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that a script cannot exceed its limits or leave its sandbox, and that ordinary scripts fit the limits. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ScriptLimitsTest {

    private static final ScriptLimits SHORT = new ScriptLimits(Duration.ofMillis(20), 64 << 20);
    private static final ScriptLimits SMALL = new ScriptLimits(Duration.ofMinutes(2), 1 << 20);
    private static final ScriptLimits AMPLE = new ScriptLimits(Duration.ofMinutes(2), 16 << 20);

    static final List<String> SLOW = List.of(
            "while true do end",
            "repeat until false",
            "for i=1,1/0 do end",
            "local function f() return f() end f()",
            "while true do pcall(function() while true do end end) end",
            "xpcall(function() while true do end end, function() while true do end end)",
            "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
            "while true do redis.call('ping') end",
            "return ('a'):rep(100):find(('a*'):rep(30) .. 'b')",
            "return ('a'):rep(100):gsub(('.-'):rep(30) .. 'b', '')",
            "return ('a'):rep(4e6):find(('a'):rep(2e6) .. 'b', 1, true)",
            "return ('('):rep(1e6):find('%b()')",
            "table.insert({}, -2e9, 1)",
            "local t={} for i=1,1000 do t[i]=i end table.sort(t, function() for i=1,1e9 do end end)",
            "local s=('x'):rep(1e6) local t={} for i=1,1e5 do t[i]=s end table.sort(t)",
            "while true do collectgarbage() end");

    static final List<String> LARGE = List.of(
            "return ('x'):rep(2^31)",
            "return ('xxxx'):rep(2^30)",
            "local s='x' while true do s=s..s end",
            "local s='x' while true do s=string.format('%s%q',s,s):gsub('%z','') end",
            "local s=('x'):rep(1e5) return s:gsub('.',s)",
            "local s=('x'):rep(1e5) local t={} for i=1,1e4 do t[i]=s end return table.concat(t)",
            "local t={} for i=1,1e9 do t[i]=i end",
            "local t={} for i=1,1e9 do t['k'..i]=true end",
            "local t while true do t={t} end",
            "local f while true do local g=f f=function() return g end end",
            "local t={} while true do pcall(function() t[#t+1]=('x'):rep(1e4) end) end",
            "local t={} while true do t[#t+1]=coroutine.wrap(function() end) end",
            "local t={} while true do t[#t+1]=('x'):rep(1e4):gmatch('x') end",
            "local t={} while true do t[#t+1]=loadstring(('a=1 '):rep(100)) end",
            "while true do ARGV[#ARGV+1]=('x'):rep(1e4) end",
            "local function g(...) g(1,...) end g()",
            "local t={1} for i=1,100 do t={t,t} end return cjson.encode(t)",
            "local t={} for i=1,100 do t[i]=t end return cmsgpack.pack(t)",
            "local t={} t[1]=t t[2]=t return t",
            "return cjson.decode('['..('{},'):rep(1e6)..'{}]')",
            "return cmsgpack.unpack('\\221\\255\\255\\255\\255'..('\\144'):rep(5e5))",
            "cjson.encode_sparse_array(false,0) return cjson.encode({[2e9]=1})",
            "return load(function() return ' ' end)",
            "return loadstring(('a=1 '):rep(2e5))");

    @Test
    void slowScriptsEndAtTheTimeLimit() {
        for (String script : SLOW) {
            assertThatThrownBy(() -> Scripts.run(script, SHORT), script)
                    .isInstanceOf(CommandException.class)
                    .hasMessageStartingWith("ERR script exceeded the time limit of 20 ms");
        }
    }

    @Test
    void largeScriptsEndAtTheMemoryLimit() {
        for (String script : LARGE) {
            assertThatThrownBy(() -> Scripts.run(script, SMALL), script)
                    .isInstanceOf(CommandException.class)
                    .hasMessageStartingWith("ERR script exceeded the memory limit of 1048576 bytes");
        }
    }

    @Test
    void deepRecursionEndsInALuaError() {
        assertFails("local function f() f() end f()", "stack overflow");
        assertFails("local function f() assert(pcall(f)) end f()", "C stack overflow");
        assertFails("local function f() coroutine.wrap(f)() end f()", "C stack overflow");
        assertFails("local function f() ('a'):gsub('a',f) end f()", "C stack overflow");
        assertFails("assert(loadstring('return '..('('):rep(1e5)))", "too many syntax levels");
        assertFails("assert(loadstring('return '..('{'):rep(1e5)))", "too many syntax levels");
        assertFails("assert(loadstring(('do '):rep(1e5)))", "too many syntax levels");
        assertFails("return ('a'):rep(1e5):find(('a?'):rep(1e5))", "pattern too complex");
        assertFails("cjson.decode_max_depth(1e9) cjson.decode(('['):rep(1e5))", "too many nested");
        assertFails("cjson.encode_max_depth(1e9) local t={} t.t=t cjson.encode(t)", "excessive nesting");
        assertFails("cmsgpack.unpack(('\\145'):rep(1e5))", "nested too deeply");
        assertFails("unpack({},-2^31,2^31-1)", "too many results");
        assertThat(Scripts.run("local t={} t[1]=t return t", AMPLE).toString()).contains("reached lua stack limit");
    }

    @Test
    void nothingOutsideTheInterpreterIsReachable() {
        for (String name : List.of("os", "io", "require", "dofile", "loadfile", "debug", "package", "luajava")) {
            assertFails("return " + name, "nonexistent global variable '" + name + "'");
        }
        assertFails("assert(loadstring('\\27Lua'))", "unexpected symbol");
    }

    @Test
    void sharedTablesCannotBeChanged() {
        for (String table : List.of("_G", "string", "redis", "cjson", "getmetatable('')", "getmetatable(_G)")) {
            for (String change : List.of("t.x=1", "rawset(t,1,1)", "setmetatable(t,{})", "table.insert(t,1)")) {
                assertFails("local t=" + table + " " + change, "Attempt to modify a readonly table");
            }
        }
    }

    @Test
    void settingsDoNotOutlastARun() {
        CompiledScript script =
                Scripts.compile("local old=cjson.encode_max_depth() cjson.encode_max_depth(1) return old");
        for (int run = 0; run < 2; run++) {
            assertThat(script.run(Scripts.host(command -> Replies.OK), List.of(), List.of(), AMPLE))
                    .isEqualTo(Reply.integer(1000));
        }
    }

    @Test
    void garbageDoesNotCountAsMemory() {
        String script =
                "local s='' for i=1,20000 do s=s..'x' local t={i,{tostring(i)}} cjson.decode(cjson.encode(t)) end"
                        + " s=s:gsub('.', function(c) return ('y'):rep(1000):sub(1,1) end) return #s";
        assertThat(Scripts.run(script, SMALL)).isEqualTo(Reply.integer(20_000));
    }

    @Test
    void pcallDoesNotCatchAFailureOfTheStore() {
        RuntimeException conflict = new IllegalStateException("conflict");
        String script = "pcall(coroutine.wrap(function() xpcall(function() redis.pcall('get','k') end, type) end))";
        assertThatThrownBy(() -> Scripts.run(script, AMPLE, command -> {
                    throw conflict;
                }))
                .isSameAs(conflict);
    }

    @Test
    void runsShareOnePoolAndSmallRunsNeedNoShare() {
        MemoryPool pool = new MemoryPool(4 << 20);
        try (Meter second = new Meter(() -> 0, 1, 8 << 20, pool)) {
            try (Meter first = new Meter(() -> 0, 1, 8 << 20, pool)) {
                first.allocate(3 << 20);
                second.allocate(100_000);
                assertThatThrownBy(() -> second.allocate(2 << 20))
                        .isInstanceOfSatisfying(
                                LimitExceededException.class,
                                exceeded -> assertThat(exceeded.limit()).isEqualTo(Limit.SHARED_MEMORY));
            }
            second.allocate(1 << 20);
        }
    }

    private static void assertFails(String script, String message) {
        assertThat(Scripts.run(script, AMPLE))
                .as(script)
                .isInstanceOfSatisfying(
                        Reply.Failure.class,
                        failure -> assertThat(failure.line()).contains(message));
    }
}
