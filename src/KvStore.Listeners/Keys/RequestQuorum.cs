using KvStore.Core.Coordination;

namespace KvStore.Listeners.Keys;

/// <summary>Per-request overrides of a bucket's quorum.</summary>
internal static class RequestQuorum
{
    public static readonly string[] Numbers = ["N", "R", "W", "PR", "PW", "DW"];

    /// <summary>Returns the bucket's quorum with the overrides applied.</summary>
    /// <param name="given">The overrides, by the names in <see cref="Numbers"/>. A null value was not a valid number.</param>
    /// <param name="sloppy">Whether fallbacks may replace primaries.</param>
    /// <param name="bucket">The bucket's quorum.</param>
    public static Outcome<Quorum> Read(IEnumerable<(string Name, long? Value)> given, bool sloppy, Quorum bucket)
    {
        var numbers = new Dictionary<string, int>
        {
            ["N"] = bucket.N, ["R"] = bucket.R, ["W"] = bucket.W, ["PR"] = bucket.PR, ["PW"] = bucket.PW, ["DW"] = bucket.DW,
        };
        foreach (var (name, value) in given)
        {
            if (value is not (>= 0 and <= Quorum.MaxN))
                return Problem.Wrong($"{name} is a number from 0 to {Quorum.MaxN}. Nothing was done.");
            numbers[name] = (int)value;
        }
        return Quorum.TryCreate(
            numbers["N"], numbers["R"], numbers["W"], numbers["PR"], numbers["PW"], numbers["DW"], sloppy, out var quorum,
            out var wrong)
            ? quorum
            : Problem.Wrong($"{wrong} Nothing was done.");
    }
}
