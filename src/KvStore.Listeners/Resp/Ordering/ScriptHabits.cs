using System.Collections.Concurrent;
using KvStore.Commands;
using KvStore.Core.Binary;
using KvStore.Listeners.Keys;

namespace KvStore.Listeners.Resp.Ordering;

/// <summary>
/// Remembers which scripts have always kept to the tag of their declared keys. Only those run beside a connection's commands on
/// other tags. Thread-safe.
/// </summary>
internal sealed class ScriptHabits
{
    private const int MaxScripts = 10_000;

    private readonly ConcurrentDictionary<ulong, bool> _keepsToTag = new();

    /// <summary>Returns whether a script, a SORT or a transaction with some is expected to use keys of one tag only.</summary>
    public bool KeepsToTag(RespCommandInfo info, in RespRequest request, CommandOrigin origin)
    {
        ulong[] scripts = request.Transaction is not { } transaction ? [HashOf(info, request.Arguments)] :
        [
            .. transaction.Commands.Where(queued => queued.Info.Has(CommandFlags.UsesColocatedKeys))
                .Select(queued => HashOf(queued.Info, queued.Command.Arguments)),
        ];
        origin.Scripts = scripts;
        foreach (var script in scripts)
        {
            if (!_keepsToTag.TryGetValue(script, out var keeps) || !keeps) return false;
        }
        return true;
    }

    public void OnFinished(CommandOrigin origin)
    {
        if (origin is not { Scripts: { } scripts, UsesCopies: { } usesCopies }) return;
        foreach (var script in scripts)
        {
            if (!_keepsToTag.ContainsKey(script) && _keepsToTag.TryAdd(script, !usesCopies) && _keepsToTag.Count > MaxScripts)
                _keepsToTag.Clear();
            if (usesCopies) _keepsToTag[script] = false;
        }
    }

    /// <summary>A script is identified by its source, digest or name, and a SORT by all its arguments.</summary>
    private static ulong HashOf(RespCommandInfo info, IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        info.Has(CommandFlags.CountsKeys)
            ? StableHash.Of(arguments[0].Span)
            : arguments.Aggregate(0UL, static (hash, argument) => StableHash.Of(argument.Span, hash));
}
