using System.Text;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Expiries;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Streams;
using KvStore.Redis.Commands.Strings;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Accounts;

/// <summary>
/// Checks a command on keys for an account that has rules for commands.
/// <para>Invariant: one selector allows the command and all of its keys, so no command moves data between selectors.</para>
/// </summary>
internal static class RuleCheck
{
    private static readonly string[] ReadingOptions = ["GET", "IFEQ", "IFNE", "IFDEQ", "IFDNE"];
    private static readonly string[] WritingOperations = ["SET", "INCRBY"];

    /// <summary>Returns the denial of the selector that came closest, and the key that it lacks. Does not allocate.</summary>
    public static (Denial Denial, ReadOnlyMemory<byte> Key) Of(
        Rights rights, Role role, BucketName bucket, Invocation invocation,
        (KeyPositions Range, IReadOnlyList<ReadOnlyMemory<byte>> Among) keys)
    {
        var arguments = invocation.Arguments;
        var access = Access.InBucket(role, bucket).As(invocation.Name, arguments.Count > 0 ? arguments[0].Span : default);
        (Denial Denial, ReadOnlyMemory<byte> Key) closest = (Denial.Role, default);
        for (var selector = rights; selector is not null; selector = selector.Next)
        {
            var denial = rights.CheckWith(selector, access);
            if (denial == Denial.Bucket) return (denial, default);
            if (denial != Denial.None) continue;
            if (selector.Keys.IsAll) return default;
            var denied = IndexOfDenied(selector, invocation, keys.Range, keys.Among);
            if (denied < 0) return default;
            closest = (Denial.Key, keys.Among[denied]);
        }
        return closest;
    }

    /// <summary>Whether one selector allows a SORT together with a key that its pattern selects.</summary>
    public static bool AllowsLookup(
        Rights rights, ReadOnlySpan<byte> key, ReadOnlySpan<byte> sorted, ReadOnlyMemory<byte>? target)
    {
        var read = Access.ToKey(Role.Read, BucketName.Default, key);
        for (var selector = rights; selector is not null; selector = selector.Next)
        {
            var maySort = rights.CheckWith(selector, read.As("SORT", sorted)) == Denial.None
                || (target is null && rights.CheckWith(selector, read.As("SORT_RO", sorted)) == Denial.None);
            var mayStore = target is not { } stored || selector.HasKey(stored.Span, KeyUse.Write);
            if (maySort && mayStore && selector.HasKey(sorted, KeyUse.Read)) return true;
        }
        return false;
    }

    /// <summary>Returns the Redis commands that an account needs for a command from a script or from another port.</summary>
    public static string[] NamesOf(ParsedCommand command, string name) => name switch
    {
        WriteIf.Name => [command.MayStoreValue ? "SET" : "DEL"],
        // Only the leader knows the key's type.
        "KV.MEMBERS" => ["HGETALL", "LRANGE", "SMEMBERS", "ZRANGE", "XRANGE", "ARSCAN"],
        ExportPage.Command or ExportPage.IdCommand or ExportPage.NamedCommand or "KV.FETCH" or CollectionPiece.Reader => ["DUMP"],
        "KV.HNEXTTTL" => ["HPTTL"],
        StreamRead.LastIdCommand => ["XREAD"],
        ListMove.Condition => ["LINDEX"],
        SeenPop.Next or SeenPop.Condition => ["LRANGE", "ZRANGE"],
        ReadMark.Name => ["EXISTS"],
        CheckedIncrement.Name => ["INCRBY"],
        BoundedIncrement.CheckedName => ["INCREX"],
        RenewIf.Name => ["PEXPIRE"],
        // In this form, the caller supplies the function's source.
        "FCALL" => [name, "EVAL"],
        "FCALL_RO" => [name, "EVAL_RO"],
        _ => [name],
    };

    private static int IndexOfDenied(
        Rights selector, Invocation invocation, KeyPositions range, IReadOnlyList<ReadOnlyMemory<byte>> among)
    {
        var arguments = invocation.Arguments;
        var last = range.LastOf(among.Count);
        if (range.First > last) return -1;
        var command = NamedCommand.Find(invocation.Name, arguments[0].Span)!;
        // A list of keys need not have the order of the arguments.
        var first = arguments[invocation.Name == "BITOP" ? 1 : 0];
        var hasMetFirst = false;
        for (var i = range.First - 1; i < last; i += range.Step)
        {
            var isFirst = !hasMetFirst && among[i].Span.SequenceEqual(first.Span);
            hasMetFirst |= isFirst;
            if (!selector.HasKey(among[i].Span, isFirst ? UseOfFirst(command, arguments) : command.OtherKeys)) return i;
        }
        return -1;
    }

    private static KeyUse UseOfFirst(NamedCommand command, IReadOnlyList<ReadOnlyMemory<byte>> arguments) => command.Name switch
    {
        "SET" when HasAny(arguments, 2, ReadingOptions) => KeyUse.Both,
        "BITFIELD" when !HasAny(arguments, 1, WritingOperations) => KeyUse.Read,
        _ => command.FirstKey,
    };

    private static bool HasAny(IReadOnlyList<ReadOnlyMemory<byte>> arguments, int start, string[] options)
    {
        for (var i = start; i < arguments.Count; i++)
        {
            foreach (var option in options)
                if (Ascii.EqualsIgnoreCase(ArgumentParser.BeforeZero(arguments[i].Span), option.AsSpan())) return true;
        }
        return false;
    }
}
