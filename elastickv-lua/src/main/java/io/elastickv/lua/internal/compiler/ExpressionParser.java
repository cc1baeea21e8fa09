package io.elastickv.lua.internal.compiler;

import io.elastickv.lua.internal.compiler.Operand.Kind;
import io.elastickv.lua.internal.vm.Op;
import io.elastickv.lua.internal.vm.Origin;
import java.util.Map;

/** Compiles expressions by precedence climbing. */
final class ExpressionParser {

    private static final int UNARY_PRECEDENCE = 7;

    /** A table constructor moves its list items from the stack into the table in groups of this size. */
    private static final int ITEMS_PER_GROUP = 50;

    private record Binary(Op op, int precedence) {}

    private static final Map<String, Op> UNARY = Map.of("not", Op.NOT, "-", Op.NEGATE, "#", Op.LENGTH);
    private static final Map<String, Binary> BINARY = Map.ofEntries(
            Map.entry("or", new Binary(Op.OR, 1)),
            Map.entry("and", new Binary(Op.AND, 2)),
            Map.entry("==", new Binary(Op.EQUAL, 3)),
            Map.entry("~=", new Binary(Op.NOT_EQUAL, 3)),
            Map.entry("<", new Binary(Op.LESS, 3)),
            Map.entry("<=", new Binary(Op.LESS_OR_EQUAL, 3)),
            Map.entry(">", new Binary(Op.GREATER, 3)),
            Map.entry(">=", new Binary(Op.GREATER_OR_EQUAL, 3)),
            Map.entry("..", new Binary(Op.CONCAT, 4)),
            Map.entry("+", new Binary(Op.ADD, 5)),
            Map.entry("-", new Binary(Op.SUBTRACT, 5)),
            Map.entry("*", new Binary(Op.MULTIPLY, 6)),
            Map.entry("/", new Binary(Op.DIVIDE, 6)),
            Map.entry("%", new Binary(Op.MODULO, 6)),
            Map.entry("^", new Binary(Op.POWER, 8)));

    private final Parser parser;
    private final Lexer lexer;

    ExpressionParser(Parser parser, Lexer lexer) {
        this.parser = parser;
        this.lexer = lexer;
    }

    private FunctionBuilder out() {
        return parser.function();
    }

    /** Compiles an expression that leaves one value on the stack. */
    void value() {
        out().push(expression(0));
    }

    /** Compiles a list of expressions. Pushes one value for each expression but the last, which is returned. */
    Operand list() {
        Operand last = expression(0);
        while (lexer.accept(",")) {
            out().push(last);
            last = expression(0);
        }
        return last;
    }

    /** Compiles a list of expressions that leaves exactly {@code count} values on the stack. */
    void values(int count) {
        int end = out().height + count;
        Operand last = list();
        if (last.hasSeveralValues()) {
            out().keepValues(last, Math.max(0, end - last.index()));
        } else {
            out().push(last);
        }
        while (out().height < end) {
            out().constant(null);
        }
        out().trimIfNeeded(end);
    }

    /** Compiles an expression up to the first binary operator whose precedence is at most {@code floor}. */
    private Operand expression(int floor) {
        parser.descend();
        Operand left;
        Op unary = UNARY.get(lexer.kind());
        if (unary != null) {
            lexer.advance();
            Origin origin = out().push(expression(UNARY_PRECEDENCE));
            out().emit(unary, 0, 0, origin);
            left = Operand.PUSHED;
        } else {
            left = simple();
        }
        Binary binary = BINARY.get(lexer.kind());
        while (binary != null && binary.precedence() > floor) {
            lexer.advance();
            left = binary(binary, out().push(left));
            binary = BINARY.get(lexer.kind());
        }
        parser.ascend();
        return left;
    }

    private Operand binary(Binary binary, Origin left) {
        Op op = binary.op();
        if (op == Op.AND || op == Op.OR) {
            DraftInstruction shortCircuit = out().emit(op, 0, -1);
            out().push(expression(binary.precedence()));
            out().land(shortCircuit);
            return Operand.PUSHED;
        }
        boolean rightAssociative = op == Op.CONCAT || op == Op.POWER;
        Operand right = expression(binary.precedence() - (rightAssociative ? 1 : 0));
        DraftInstruction chain = right.instruction();
        if (op == Op.CONCAT && chain != null && chain.op == Op.CONCAT) {
            // One instruction joins a whole chain of operands, so that no intermediate strings are created.
            Origin[] origins = new Origin[++chain.a];
            origins[0] = left;
            if (chain.origins != null) {
                System.arraycopy(chain.origins, 0, origins, 1, chain.origins.length);
            }
            chain.origins = origins;
            out().height--;
            return right;
        }
        Origin origin = out().push(right);
        return Operand.pushed(null, out().emit(op, 2, -1, left, origin));
    }

    private Operand simple() {
        Object constant;
        switch (lexer.kind()) {
            case Lexer.NUMBER, Lexer.STRING -> constant = lexer.value();
            case "nil" -> constant = null;
            case "true" -> constant = true;
            case "false" -> constant = false;
            case "..." -> {
                Operand varargs = out().varargs();
                lexer.advance();
                return varargs;
            }
            case "{" -> {
                table();
                return Operand.PUSHED;
            }
            case "function" -> {
                lexer.advance();
                parser.functionBody(false, lexer.line());
                return Operand.PUSHED;
            }
            default -> {
                return suffixed();
            }
        }
        lexer.advance();
        return out().constant(constant);
    }

    /** Compiles a name or a parenthesized expression, followed by any number of field accesses and calls. */
    Operand suffixed() {
        Operand operand = primary();
        while (true) {
            switch (lexer.kind()) {
                case "." -> operand = field(operand);
                case "[" -> operand = entry(operand);
                case ":" -> {
                    lexer.advance();
                    String name = lexer.expectName();
                    Origin owner = out().push(operand);
                    out().emit(Op.GET_METHOD, 0, 1, owner).constant = name;
                    operand = call(out().height - 2, new Origin("method", name));
                }
                case "(", "{", Lexer.STRING -> {
                    Origin callee = out().push(operand);
                    operand = call(out().height - 1, callee);
                }
                default -> {
                    return operand;
                }
            }
        }
    }

    private Operand primary() {
        int line = lexer.line();
        if (lexer.at(Lexer.NAME)) {
            return out().variable(lexer.expectName());
        } else if (!lexer.accept("(")) {
            throw lexer.error("unexpected symbol");
        }
        Operand inner = expression(0);
        lexer.expectClosing(")", "(", line);
        return Operand.pushed(out().push(inner), null);
    }

    /** Compiles the dot or colon at the current token, and the field name that follows. */
    Operand field(Operand table) {
        Origin owner = out().push(table);
        lexer.advance();
        return new Operand(Kind.FIELD, out().height - 1, new Origin("field", lexer.expectName()), owner, null);
    }

    private Operand entry(Operand table) {
        Origin owner = out().push(table);
        lexer.advance();
        Operand key = expression(0);
        out().push(key);
        lexer.expect("]");
        String name = key.instruction() != null && key.instruction().constant instanceof String text ? text : "?";
        return new Operand(Kind.ENTRY, out().height - 2, new Origin("field", name), owner, null);
    }

    private Operand call(int slot, Origin callee) {
        int line = lexer.line();
        if (lexer.at("{") || lexer.at(Lexer.STRING)) {
            simple();
        } else if (!lexer.at("(")) {
            throw lexer.error("function arguments expected");
        } else if (line != lexer.previousLine()) {
            throw lexer.error("ambiguous syntax (function call x new statement)");
        } else {
            lexer.advance();
            if (!lexer.at(")")) {
                out().pushAll(list());
            }
            lexer.expectClosing(")", "(", line);
        }
        DraftInstruction call = out().emit(Op.CALL, slot, slot + 1 - out().height, callee);
        call.line = line;
        return new Operand(Kind.CALL, slot, null, null, call);
    }

    private void table() {
        int line = lexer.line();
        int slot = out().height;
        DraftInstruction creation = out().emit(Op.NEW_TABLE, 0, 1);
        lexer.advance();
        int stored = 0;
        boolean more = !lexer.at("}");
        while (more) {
            Operand item = null;
            if (lexer.at("[") || (lexer.at(Lexer.NAME) && lexer.assignmentFollows())) {
                keyedEntry(slot);
                creation.b++;
            } else {
                item = expression(0);
            }
            more = (lexer.accept(",") || lexer.accept(";")) && !lexer.at("}");
            if (item != null && !more && item.hasSeveralValues()) {
                out().pushAll(item);
            } else if (item != null) {
                out().push(item);
                creation.a++;
            }
            int waiting = out().height - slot - 1;
            if (waiting == ITEMS_PER_GROUP || (waiting > 0 && !more)) {
                out().emit(Op.INIT_ITEMS, slot, -waiting).b = stored + 1;
                stored += waiting;
            }
        }
        lexer.expectClosing("}", "{", line);
    }

    private void keyedEntry(int tableSlot) {
        if (lexer.accept("[")) {
            value();
            lexer.expect("]");
        } else {
            out().constant(lexer.expectName());
        }
        lexer.expect("=");
        value();
        out().emit(Op.INIT_ENTRY, tableSlot, -2);
    }
}
