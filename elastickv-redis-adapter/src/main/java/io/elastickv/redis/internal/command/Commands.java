package io.elastickv.redis.internal.command;

/** Builds the table of all commands. */
public final class Commands {

    private Commands() {}

    /** Returns a new command table whose handlers operate on {@code server}. */
    public static CommandTable table(Server server) {
        CommandTable table = new CommandTable();
        Retry retry = new Retry(server.timeout());
        new ConnectionCommands(server).define(table);
        new ClientCommands(server).define(table);
        new StringCommands(server).define(table);
        new RangeCommands(retry).define(table);
        new NumberCommands(retry).define(table);
        new KeyCommands(retry).define(table);
        new ExpiryCommands(server, retry).define(table);
        new TransactionCommands(server, retry).define(table);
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
