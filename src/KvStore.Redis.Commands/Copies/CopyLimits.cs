using KvStore.Core.Calls;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands.Copies;

/// <summary>The limits of a command that combines keys of several partitions.</summary>
internal static class CopyLimits
{
    /// <summary>The bytes of values and pages that it may fetch, including those that are read ahead.</summary>
    public const int MaxFetchedBytes = 32 * 1024 * 1024;

    /// <summary>The bytes of its changes. The margin leaves room for the rest of a step.</summary>
    public const int MaxChangedBytes = CommandLimits.MaxAtomicBytes - (1024 * 1024);

    /// <summary>The size of a collection above which RENAME copies it in pieces, so that no step takes long.</summary>
    public const int MaxRenamedAtOnce = 1024 * 1024;

    /// <summary>Ends the evaluation of such a RENAME. No client receives it.</summary>
    public static readonly Reply.Error NeedsPieces = new("PIECES", "the collection must be copied in pieces");

    public static readonly Reply.Error TooLarge = new(
        "ERR",
        $"the command moves too much data between partitions (the limit is {MaxFetchedBytes} bytes read and {MaxChangedBytes} "
        + "bytes written); nothing was changed. Give the keys the same {tag}, or work on less at a time.");

    public static readonly Reply.Error TooMany = new(
        "ERR",
        $"the command uses too many keys of different partitions (the limit is {BatchLimits.MaxUsedKeys} keys with "
        + $"{KeyLimits.MaxNameBytes} bytes of names, fetched in {UndeclaredKeys.MaxEvaluations} rounds); nothing was changed. "
        + "Use fewer keys at a time.");
}
