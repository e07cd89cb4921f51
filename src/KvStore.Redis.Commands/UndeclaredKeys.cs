using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Redis.Commands;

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

    /// <summary>
    /// The code of <see cref="Elsewhere"/>, after which the origin runs the command again across partitions. It has a space, so
    /// that a script which has changed keys cannot return it.
    /// </summary>
    public const string ElsewhereCode = "CROSSSLOT undeclared";

    private const int MaxShown = 128;

    private const string Advice = "Give both the same {tag}, or use a bucket with the placement 'together'.";

    private ReadOnlyMemory<byte> _first = routedBy;
    private int _usedKeys;
    private long _nameBytes;

    /// <summary>Whether an evaluation on copies also refuses keys that are not colocated, as Redis Cluster does.</summary>
    public bool KeepsSlots { get; init; }

    /// <summary>The keys that were used but not loaded, in order of first use.</summary>
    public List<ReadOnlyMemory<byte>> Missing { get; } = [];

    /// <summary>The leader's reply if the command has needed keys of other partitions; otherwise null.</summary>
    public Reply.Error? Elsewhere { get; private set; }

    /// <summary>Whether the declared and undeclared keys together exceed a limit. The caller discards the result.</summary>
    public bool HasTooManyKeys => _usedKeys > BatchLimits.MaxUsedKeys || _nameBytes > KeyLimits.MaxNameBytes;

    /// <summary>The number of pages that an evaluation on copies has needed but not had.</summary>
    internal int MissedPages { get; set; }

    internal static Reply.Error? Invalid(ReadOnlyMemory<byte> key) =>
        Key.TryCreate(key, out _, out var invalid) ? null : new Reply.Error("ERR", $"{invalid} This call did nothing.");

    internal void CountKey(ReadOnlyMemory<byte> key)
    {
        _usedKeys++;
        _nameBytes += key.Length;
    }

    /// <summary>Records that a script lists keys, which a leader cannot do. Returns the error of that call.</summary>
    internal Reply.Error RefuseListing(string command)
    {
        var text = $"only a script that is sent to a Redis port can call {command}; nothing was done. Send it there.";
        Elsewhere ??= new Reply.Error(ElsewhereCode, text);
        return new Reply.Error("ERR", text);
    }

    /// <inheritdoc cref="KeyValues.Use"/>
    internal Reply.Error? Refusal(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> declared, KeyPlacement placement)
    {
        if (!Key.TryCreate(key, out var wanted, out _)) return Invalid(key);
        if (_first.IsEmpty) _first = key;
        var anchor = declared.IsEmpty ? _first : declared;
        if (placement.Colocates(Key.Create(anchor), wanted)) return null;
        var cause = $"the key '{Shown(key)}' is not in KEYS, and is not colocated with '{Shown(anchor)}'";
        Elsewhere ??= new Reply.Error(ElsewhereCode, $"{cause}; nothing was done. {Advice}");
        return new Reply.Error("ERR", $"{cause}; this call did nothing. {Advice}");
    }

    private static string Shown(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(key.Span[..Math.Min(key.Length, MaxShown)]);
}
