using System.Text.Json;
using KvStore.Benchmarks.Capacity;
using KvStore.Benchmarks.Scale;

namespace KvStore.Benchmarks.Moves;

/// <summary>Keys of the default bucket, from a bulk import. The load overwrites uniformly distributed keys.</summary>
/// <param name="WriteFile">Writes the input of the import to a path.</param>
internal sealed record KeyData(
    string Noun, int Count, int ValueBytes, Action<string> WriteFile, Func<int, string> KeyOf, Func<string> NewValue) : IDataSet
{
    private const int SessionBytes = 400;

    /// <summary>Whether the values are JSON sessions, which are compared with Valkey.</summary>
    public bool HasSessions { get; private init; }

    public static KeyData OfDigits(int keys, int valueBytes) => new(
        "keys", keys, valueBytes, path => KeyFile.Write(path, keys, valueBytes), KeyFile.KeyOf,
        () => Random.Shared.GetHexString(valueBytes, lowercase: true));

    public static KeyData OfSessions(int keys) => new(
        "JSON values", keys, SessionBytes, path => File.WriteAllLines(path, Enumerable.Range(0, keys).Select(SessionLine)),
        number => Sessions.Key(number), () => Sessions.Value(Random.Shared))
    {
        HasSessions = true,
    };

    public void MakeBackup(ScalePlan plan, string directory, string backups)
    {
        var input = Path.Combine(directory, "keys.jsonl");
        WriteFile(input);
        ScaleCluster.Import(plan, directory, input, backups);
        ColdFiles.Remove(input);
    }

    public IWriters Connect(RealCluster cluster, int nodes) => new Writers(
        this, [.. Enumerable.Range(0, IWriters.Clients).Select(client => new RespConnection(cluster.Endpoints[client % nodes]))]);

    public void Check(ScaleCluster cluster)
    {
        var count = cluster.Call(node: 1, "DBSIZE");
        if (count != $"{Count}") throw new IOException($"DBSIZE is {count} instead of {Count}.");
    }

    private static string SessionLine(int number) =>
        JsonSerializer.Serialize(new { key = Sessions.Key(number), value = Sessions.Value(Random.Shared) });

    private sealed class Writers(KeyData data, List<RespConnection> connections) : IWriters
    {
        public bool Write(int client) =>
            connections[client].Call("SET", data.KeyOf(Random.Shared.Next(data.Count)), data.NewValue()).Error is null;

        public void Dispose() => connections.ForEach(connection => connection.Dispose());
    }
}
