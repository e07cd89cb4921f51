using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Commands;

/// <summary>
/// The keys that a script or SORT uses without having declared them. A command is a pure function and cannot load a key, so it
/// continues as if such a key were absent. Its caller discards the result, loads the <see cref="Missing"/> keys, and evaluates
/// it again. One owner; not thread-safe.
/// </summary>
/// <param name="routedBy">The key by which the command was sent to its leader; empty if it has not been sent.</param>
internal sealed class UndeclaredKeys(ReadOnlyMemory<byte> routedBy = default)
{
    /// <summary>The maximum number of evaluations. Each finds the keys whose names depend on those of the previous one.</summary>
    public const int MaxEvaluations = 256;

    public static readonly Reply.Error TooMany = new(
        "ERR",
        $"the command uses too many undeclared keys (the limit is {BatchLimits.MaxKeys} keys, found in {MaxEvaluations} "
        + "evaluations); nothing was changed. Declare the keys, or use fewer at a time.");

    private const int MaxShown = 128;

    /// <summary>The keys that were used but not loaded, in order of first use.</summary>
    public List<ReadOnlyMemory<byte>> Missing { get; } = [];

    /// <inheritdoc cref="KeyValues.Use"/>
    internal Reply.Error? Refusal(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> declared, KeyPlacement placement)
    {
        if (!Key.TryCreate(key, out var wanted, out var invalid))
            return new Reply.Error("ERR", $"{invalid} This call did nothing.");
        var anchor = !declared.IsEmpty ? declared : !routedBy.IsEmpty ? routedBy : Missing is [var first, ..] ? first : key;
        return placement.Colocates(Key.Create(anchor), wanted)
            ? null
            : new Reply.Error(
                "ERR",
                $"the key '{Shown(key)}' is not in KEYS, and is not colocated with '{Shown(anchor)}'; this call did nothing. "
                + "Give both the same {tag}, or use a bucket with the placement 'together'.");
    }

    private static string Shown(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(key.Span[..Math.Min(key.Length, MaxShown)]);
}
