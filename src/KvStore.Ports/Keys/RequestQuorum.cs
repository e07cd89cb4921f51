using KvStore.Core.Buckets;
using KvStore.Core.Coordination;

namespace KvStore.Ports.Keys;

/// <summary>Per-request overrides of a bucket's quorum.</summary>
internal static class RequestQuorum
{
    public static readonly string[] Numbers = ["N", "R", "W", "PR", "PW", "DW"];

    /// <summary>Returns the bucket's quorum with the overrides applied.</summary>
    /// <param name="given">The overrides, by the names in <see cref="Numbers"/>. A null value was not a valid number.</param>
    /// <param name="sloppy">Whether fallbacks may replace primaries.</param>
    /// <param name="bucket">The request's bucket.</param>
    public static Outcome<Quorum> Read(IEnumerable<(string Name, long? Value)> given, bool sloppy, BucketDefinition bucket)
    {
        var usual = bucket.Quorum;
        var numbers = new Dictionary<string, int>
        {
            ["N"] = usual.N, ["R"] = usual.R, ["W"] = usual.W, ["PR"] = usual.PR, ["PW"] = usual.PW, ["DW"] = usual.DW,
        };
        foreach (var (name, value) in given)
        {
            if (value is not (>= 0 and <= Quorum.MaxN))
                return Problem.Wrong($"{name} is a number from 0 to {Quorum.MaxN}. Nothing was done.");

            // The client would be told that more replicas have its write than the log has waited for.
            if (bucket.IsStrong && name is "W" or "PW" or "DW" && value > usual.W)
                return Problem.Wrong(
                    $"A strong bucket confirms a write when {usual.W} replicas have it on disk. Nothing was done. "
                    + $"Leave out {name}.");
            numbers[name] = (int)value;
        }
        return Quorum.TryCreate(
            numbers["N"], numbers["R"], numbers["W"], numbers["PR"], numbers["PW"], numbers["DW"], sloppy, out var quorum,
            out var wrong)
            ? quorum
            : Problem.Wrong($"{wrong} Nothing was done.");
    }
}
