package io.elastickv.lua.internal.compiler;

import io.elastickv.lua.internal.vm.Instruction;
import io.elastickv.lua.internal.vm.Op;
import io.elastickv.lua.internal.vm.Origin;

/** An {@link Instruction} that the compiler can still change, for example to set the target of a forward jump. */
final class DraftInstruction {

    Op op;
    int a;
    int b;
    int line;
    Object constant;
    Origin[] origins;

    DraftInstruction(Op op, int a, int line) {
        this.op = op;
        this.a = a;
        this.line = line;
    }

    Instruction finish() {
        return new Instruction(op, a, b, line, constant, origins);
    }
}
