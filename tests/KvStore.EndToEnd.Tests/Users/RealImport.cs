using System.Text.Json;
using KvStore.Simulator.Expectations;

namespace KvStore.EndToEnd.Users;

/// <summary>Writes keys with <c>kv import</c>.</summary>
internal sealed class RealImport(RealCluster cluster) : IUserPort
{
    private int _files;

    public string Name => "kv import";

    public bool ChoosesNode => true;

    public IReadOnlyList<Verb> Verbs { get; } = [Verb.Import];

    public async Task<UserReply> Send(int node, IReadOnlyList<UserRequest> requests)
    {
        _files++;
        var file = Path.Combine(cluster.Folder, $"import-{_files}.jsonl");
        await File.WriteAllLinesAsync(file, requests.Select(request => JsonSerializer.Serialize(
            new { key = request.Key, value = request.Value, ttl = (long?)request.TimeToLive?.TotalSeconds ?? -1 })));
        var import = await cluster.Kv("import", file);
        return import.ExitCode == 0 ? UserReply.Acknowledged : UserReply.Unknown(import.Errors);
    }
}
