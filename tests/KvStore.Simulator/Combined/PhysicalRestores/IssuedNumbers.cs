using System.Globalization;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Combined.PhysicalRestores;

/// <summary>
/// What a cluster has given to a client that may outlive it. The original and the restored cluster get the same requests after
/// the cut, so both would issue the same numbers if the restore did not prevent it.
/// </summary>
/// <param name="Version">That of a strong key.</param>
/// <param name="FencingToken">That of a lease.</param>
/// <param name="Offset">That of a tagged event.</param>
/// <param name="Context">The causal context of a key with siblings.</param>
internal sealed record IssuedNumbers(ulong Version, ulong FencingToken, long Offset, string Context)
{
    private const string Name = "issued", Siblings = "siblings";

    public static async Task<IssuedNumbers> By(Testbed testbed)
    {
        var client = new PatientClient(testbed);
        var version = await Write(client, RedisCluster.Strong, "version");
        var fencingToken = await client.Acquire(Name);
        var offset = await Persist(client);
        var context = await Write(client, Siblings, "context");
        return new IssuedNumbers(ulong.Parse(version, CultureInfo.InvariantCulture), fencingToken, offset, context);
    }

    /// <summary>Returns the numbers of a restored cluster that are not above the original's.</summary>
    public IEnumerable<string> RepeatedIn(IssuedNumbers restored)
    {
        if (restored.Version <= Version) yield return $"repeated version: {restored.Version} follows {Version}";
        if (restored.FencingToken <= FencingToken)
            yield return $"repeated fencing token: {restored.FencingToken} follows {FencingToken}";
        if (restored.Offset <= Offset) yield return $"repeated offset: {restored.Offset} follows {Offset}";
    }

    /// <summary>Writes to the restored cluster with the original's context, which must be refused, and with its own.</summary>
    public async Task<List<string>> CheckContexts(PatientClient client, IssuedNumbers restored)
    {
        var violations = new List<string>();
        if (await client.Ask(Siblings, $"KV.PUT {Name} stale CONTEXT {Context}") is { Kind: not '-' })
            violations.Add($"old context: it was accepted, and the key is now {await client.Ask(Siblings, $"KV.GET {Name}")}");
        if (await client.Ask(Siblings, $"KV.PUT {Name} merged CONTEXT {restored.Context}") is { Kind: '-' } refusal)
            violations.Add($"new context: it was refused with {refusal}");
        return violations;
    }

    /// <summary>Writes the key, and returns a field of the reply to a read.</summary>
    private static async Task<string> Write(PatientClient client, string bucket, string field)
    {
        var replies = await client.AskAll(bucket, $"KV.PUT {Name} value", $"KV.GET {Name}");
        return replies[^1].Texts.SkipWhile(text => text != field).ElementAt(1);
    }

    private static async Task<long> Persist(PatientClient client)
    {
        await client.Append(Name, "event");
        for (; ; await client.Pause())
        {
            foreach (var listed in await client.Tagged())
            {
                if (listed.Entity == Name) return listed.Offset;
            }
        }
    }
}
