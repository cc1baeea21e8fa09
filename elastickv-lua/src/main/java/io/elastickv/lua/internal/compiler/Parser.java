package io.elastickv.lua.internal.compiler;

import io.elastickv.lua.internal.vm.Chunk;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Op;
import io.elastickv.lua.internal.vm.Prototype;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Compiles Lua statements by recursive descent. Between two statements, the stack holds only local variables. */
public final class Parser {

    /** The deepest nesting of blocks and expressions, which bounds the parser's use of the Java stack. */
    private static final int MAX_LEVELS = 200;

    private static final Set<String> BLOCK_ENDS = Set.of("else", "elseif", "end", "until", Lexer.END);

    private final Lexer lexer;
    private final ExpressionParser expressions;
    private FunctionBuilder out;
    private int levels;

    private Parser(Lexer lexer) {
        this.lexer = lexer;
        this.expressions = new ExpressionParser(this, lexer);
        this.out = new FunctionBuilder(lexer, null, 0);
    }

    /**
     * Compiles source text, which has one character per byte, to a function.
     *
     * @throws LuaError if the text has a syntax error
     */
    public static Prototype compile(String source, String chunkName, Meter meter) {
        Lexer lexer = new Lexer(source, new Chunk(chunkName), meter);
        lexer.allocate(512);
        Parser parser = new Parser(lexer);
        parser.out.endParameters(true);
        lexer.advance();
        parser.statements();
        lexer.expect(Lexer.END);
        return parser.out.finish();
    }

    FunctionBuilder function() {
        return out;
    }

    void descend() {
        if (++levels >= MAX_LEVELS) {
            throw lexer.plainError("chunk has too many syntax levels");
        }
    }

    void ascend() {
        levels--;
    }

    private void statements() {
        descend();
        boolean last = false;
        while (!last && !BLOCK_ENDS.contains(lexer.kind())) {
            last = lexer.at("return") || lexer.at("break");
            statement();
            lexer.accept(";");
        }
        ascend();
    }

    private void block() {
        int height = out.height;
        statements();
        out.trimIfNeeded(height);
    }

    private void statement() {
        int line = lexer.line();
        if (lexer.accept("if")) {
            conditional(line);
        } else if (lexer.at("while") || lexer.at("repeat") || lexer.at("for")) {
            loop(line);
        } else if (lexer.accept("do")) {
            block();
            lexer.expectClosing("end", "do", line);
        } else if (lexer.accept("function")) {
            functionStatement(line);
        } else if (lexer.accept("local")) {
            local();
        } else if (lexer.accept("return")) {
            returnStatement();
        } else if (lexer.accept("break")) {
            if (out.breaks == null) {
                throw lexer.error("no loop to break");
            }
            out.breaks.add(out.emit(Op.JUMP, 0, 0));
        } else {
            callOrAssignment();
        }
    }

    private DraftInstruction condition() {
        expressions.value();
        return out.emit(Op.JUMP_IF_FALSE, 0, -1);
    }

    private void conditional(int line) {
        List<DraftInstruction> exits = new ArrayList<>();
        do {
            DraftInstruction skip = condition();
            lexer.expect("then");
            block();
            if (lexer.at("else") || lexer.at("elseif")) {
                exits.add(out.emit(Op.JUMP, 0, 0));
            }
            out.land(skip);
        } while (lexer.accept("elseif"));
        if (lexer.accept("else")) {
            block();
        }
        lexer.expectClosing("end", "if", line);
        exits.forEach(out::land);
    }

    private void loop(int line) {
        List<DraftInstruction> outerBreaks = out.breaks;
        out.breaks = new ArrayList<>();
        int height = out.height;
        int start = out.here();
        if (lexer.accept("while")) {
            out.breaks.add(condition());
            loopBody(height);
            out.emit(Op.JUMP, 0, 0).b = start;
            lexer.expectClosing("end", "while", line);
        } else if (lexer.accept("repeat")) {
            // The condition can read the body's variables, so those are discarded only when the next round starts.
            out.trim(height);
            statements();
            lexer.expectClosing("until", "repeat", line);
            condition().b = start;
        } else {
            lexer.advance();
            String name = lexer.expectName();
            if (lexer.accept("=")) {
                numericFor(name);
            } else if (lexer.at(",") || lexer.at("in")) {
                genericFor(name);
            } else {
                throw lexer.error("'=' or 'in' expected");
            }
            lexer.expectClosing("end", "for", line);
        }
        out.breaks.forEach(out::land);
        out.breaks = outerBreaks;
        out.trim(height);
    }

    private void loopBody(int heightAfterRound) {
        lexer.expect("do");
        statements();
        out.trimIfNeeded(heightAfterRound);
    }

    private void numericFor(String name) {
        int slot = out.height;
        expressions.value();
        lexer.expect(",");
        expressions.value();
        if (lexer.accept(",")) {
            expressions.value();
        } else {
            out.constant(1.0);
        }
        List.of("(for index)", "(for limit)", "(for step)", name).forEach(out::declare);
        DraftInstruction prepare = out.emit(Op.FOR_PREPARE, slot, 1);
        int body = out.here();
        loopBody(slot + 3);
        out.land(prepare);
        out.emit(Op.FOR_STEP, slot, 0).b = body;
    }

    private void genericFor(String firstName) {
        int slot = out.height;
        List<String> names = names(firstName);
        lexer.expect("in");
        int line = lexer.line();
        expressions.values(3);
        List.of("(for generator)", "(for state)", "(for control)").forEach(out::declare);
        names.forEach(out::declare);
        int start = out.here();
        for (int i = 0; i < 3; i++) {
            out.emit(Op.GET_LOCAL, slot + i, 1);
        }
        DraftInstruction call = out.emit(Op.CALL, slot + 3, names.size() - 3);
        call.b = names.size();
        call.line = line;
        out.breaks.add(out.emit(Op.FOR_NEXT, slot, 0));
        loopBody(slot + 3);
        out.emit(Op.JUMP, 0, 0).b = start;
    }

    private List<String> names(String first) {
        List<String> names = new ArrayList<>(List.of(first));
        while (lexer.accept(",")) {
            names.add(lexer.expectName());
            out.checkLimit(names.size(), MAX_LEVELS, "local variables");
        }
        return names;
    }

    private void local() {
        if (lexer.accept("function")) {
            out.declare(lexer.expectName());
            functionBody(false, lexer.line());
            return;
        }
        List<String> names = names(lexer.expectName());
        if (lexer.accept("=")) {
            expressions.values(names.size());
        } else {
            names.forEach(name -> out.constant(null));
        }
        names.forEach(out::declare);
    }

    private void functionStatement(int line) {
        int height = out.height;
        Operand target = out.variable(lexer.expectName());
        while (lexer.at(".")) {
            target = expressions.field(target);
        }
        boolean method = lexer.at(":");
        if (method) {
            target = expressions.field(target);
        }
        functionBody(method, line);
        out.store(target).line = line;
        out.trimIfNeeded(height);
    }

    /** Compiles a parameter list and a body, and pushes the resulting function. */
    void functionBody(boolean method, int line) {
        out = new FunctionBuilder(lexer, out, line);
        if (method) {
            out.declare("self");
        }
        lexer.expect("(");
        boolean variadic = false;
        if (!lexer.at(")")) {
            do {
                if (lexer.accept("...")) {
                    variadic = true;
                } else if (lexer.at(Lexer.NAME)) {
                    out.declare(lexer.expectName());
                } else {
                    throw lexer.error("<name> or '...' expected");
                }
            } while (!variadic && lexer.accept(","));
        }
        out.endParameters(variadic);
        lexer.expect(")");
        statements();
        lexer.expectClosing("end", "function", line);
        Prototype prototype = out.finish();
        out = out.enclosing;
        out.emit(Op.CLOSURE, 0, 1).constant = prototype;
    }

    private void returnStatement() {
        int slot = out.height;
        if (!BLOCK_ENDS.contains(lexer.kind()) && !lexer.at(";")) {
            Operand last = expressions.list();
            out.pushAll(last);
            if (last.kind() == Operand.Kind.CALL && last.index() == slot) {
                last.instruction().op = Op.TAIL_CALL;
            }
        }
        out.emit(Op.RETURN, slot, slot - out.height);
    }

    private void callOrAssignment() {
        int height = out.height;
        Operand first = expressions.suffixed();
        if (first.kind() == Operand.Kind.CALL) {
            out.keepValues(first, 0);
            return;
        }
        List<Operand> targets = new ArrayList<>(List.of(assignable(first)));
        while (lexer.accept(",")) {
            targets.add(assignable(expressions.suffixed()));
            out.checkLimit(targets.size(), MAX_LEVELS, "variables in assignment");
        }
        lexer.expect("=");
        expressions.values(targets.size());
        for (int i = targets.size() - 1; i >= 0; i--) {
            out.store(targets.get(i));
        }
        out.trimIfNeeded(height);
    }

    private Operand assignable(Operand operand) {
        if (!operand.isAssignable()) {
            throw lexer.error("syntax error");
        }
        return operand;
    }
}
