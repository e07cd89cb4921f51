namespace KvStore.Node.Calls;

/// <summary>
/// The outcomes of the requests of a node's own clients. Owned by the node; thread-safe.
/// <para>Invariant: a request counts once, at the port that received it, whatever attempts and parts it has needed.</para>
/// </summary>
internal sealed class PortRequests
{
    private const string Keys = "keys", Tables = "tables", Journals = "journals";

    public RequestTally Resp { get; } = new("resp", Keys);

    public RequestTally HttpKeys { get; } = new("http", Keys);

    public RequestTally HttpTables { get; } = new("http", Tables);

    public RequestTally HttpJournals { get; } = new("http", Journals);

    public RequestTally DynamoDb { get; } = new("dynamodb", Tables);

    public RequestTally ClientKeys { get; } = new("client", Keys);

    public RequestTally ClientTables { get; } = new("client", Tables);

    public RequestTally ClientJournals { get; } = new("client", Journals);

    public RequestTally ConsoleJournals { get; } = new("console", Journals);

    public IReadOnlyList<RequestTally> All =>
        [Resp, HttpKeys, HttpTables, HttpJournals, DynamoDb, ClientKeys, ClientTables, ClientJournals, ConsoleJournals];
}
