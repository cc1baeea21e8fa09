package io.elastickv.redis.internal.command;

/** Builds the table of all commands. */
public final class Commands {

    private Commands() {}

    /** Returns a new command table whose handlers operate on {@code server}. */
    public static CommandTable table(Server server) {
        CommandTable table = new CommandTable();
        TransactionLimiter limiter = new TransactionLimiter(server.timeout());
        AtomicCommands atomic = new AtomicCommands(server.clock(), limiter);
        new ConnectionCommands(server).define(table);
        new ClientCommands(server).define(table);
        new StringCommands(server).define(table);
        new RangeCommands(atomic).define(table);
        new NumberCommands(atomic).define(table);
        new KeyCommands(atomic).define(table);
        new ExpiryCommands(server, atomic).define(table);
        new TransactionCommands(server, limiter).define(table);
        ScriptCommands.define(table);
        new ScanCommands().define(table);
        new ObjectCommands().define(table);
        new ServerCommands(server, table).define();
        new ConfigCommands(server).define(table);
        new AclCommands(server, table).define();
        new ClusterCommands(server).define(table);
        new CommandCommands(table).define();
        return table;
    }
}
