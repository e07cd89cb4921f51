using System.Net;
using KvStore.Benchmarks.Requests;
using KvStore.Benchmarks.Scale;

namespace KvStore.Benchmarks.Moves;

/// <summary>A DynamoDB table without indexes. The load overwrites uniformly distributed items.</summary>
internal sealed class TableData(int items) : IDataSet
{
    private const string Table = "items";
    private const int ItemBytes = 1000, BatchItems = 12, MaxAttempts = 10, CheckedItems = 1000;

    public string Noun => "items";

    public int Count => items;

    public int ValueBytes => ItemBytes;

    public void MakeBackup(ScalePlan plan, string directory, string backups)
    {
        using var cluster = new ScaleCluster(plan, directory);
        cluster.StartEmpty();
        DynamoDbPart.CreateTable(EndpointOf(cluster.Processes, node: 1), Table);
        using (var writers = new Writers(cluster.Processes, ScaleCluster.Nodes, items))
            new LoadLoop(IWriters.Clients).Run(writers.Fill);
        cluster.Kv("backup", backups, "--strict");
    }

    public IWriters Connect(RealCluster cluster, int nodes) => new Writers(cluster, nodes, items);

    public void Check(ScaleCluster cluster)
    {
        using var connection = new DynamoDbConnection(EndpointOf(cluster.Processes, node: 1));
        for (var number = 0; number < items; number += items / CheckedItems)
        {
            var request = $$"""{"TableName":"{{Table}}","ConsistentRead":true,"Key":{ {{KeyOf(number)}} } }""";
            if (!connection.Call("GetItem", request).Contains("\"Item\"", StringComparison.Ordinal))
                throw new IOException($"The table lacks item {number}.");
        }
    }

    private static IPEndPoint EndpointOf(RealCluster cluster, int node) =>
        IPEndPoint.Parse(new Uri(cluster.DynamoDbEndpoint(node)).Authority);

    private static string KeyOf(int number) => $$"""
        "p":{"S":"{{KeyFile.KeyOf(number)}}"},"s":{"N":"0"}
        """;

    private static string ItemOf(int number) =>
        $$"""{ {{KeyOf(number)}},"v":{"S":"{{Random.Shared.GetHexString(ItemBytes, lowercase: true)}}"} }""";

    private sealed class Writers(RealCluster cluster, int nodes, int items) : IWriters
    {
        private readonly List<DynamoDbConnection> _connections =
        [
            .. Enumerable.Range(0, IWriters.Clients)
                .Select(client => new DynamoDbConnection(EndpointOf(cluster, node: (client % nodes) + 1))),
        ];

        public bool Write(int client) =>
            Send(client, "PutItem", $$"""{"TableName":"{{Table}}","Item":{{ItemOf(Random.Shared.Next(items))}} }""");

        /// <summary>Writes one client's share of the items. A node refuses writes while its compaction is behind.</summary>
        public void Fill(LoadTurns turns)
        {
            while (turns.Next() && turns.Operation * BatchItems < items)
            {
                var first = (int)turns.Operation * BatchItems;
                for (var attempt = 1; !TryWriteBatch(turns.Client, first); attempt++)
                {
                    if (attempt == MaxAttempts) throw new IOException($"The items from {first} on could not be written.");
                    Thread.Sleep(500 * attempt);
                }
            }
        }

        public void Dispose() => _connections.ForEach(connection => connection.Dispose());

        private bool TryWriteBatch(int client, int first)
        {
            var puts = Enumerable.Range(first, Math.Min(BatchItems, items - first))
                .Select(number => $$"""{"PutRequest":{"Item":{{ItemOf(number)}} } }""");
            var isAnswered = Send(client, "BatchWriteItem", $$"""{"RequestItems":{"{{Table}}":[{{string.Join(',', puts)}}]} }""");
            return isAnswered && _connections[client].Body.IndexOf("\"UnprocessedItems\":{}"u8) >= 0;
        }

        private bool Send(int client, string operation, string body)
        {
            var connection = _connections[client];
            connection.Send(operation, body);
            for (var isComplete = false; !isComplete;) isComplete = connection.Receive();
            return connection.IsSuccess;
        }
    }
}
