using System.Collections.Immutable;
using System.Runtime.InteropServices;
using KvStore.Core.Calls;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Node.Leaders;

/// <summary>Adapts a command to the function that a batch runs on its keys. Owned by one call.</summary>
/// <param name="command">The command.</param>
/// <param name="inputs">The command's context, except for the time.</param>
internal sealed class CommandFunction(ReceivedCommand command, CommandContext inputs) : IPartFunction
{
    private const int MaxShortKeys = 64;

    private int _evaluations;

    /// <summary>The time of the first run that missed keys. Later runs keep it, because key names may derive from it.</summary>
    private long? _now;

    public ImmutableArray<BucketKey> Keys { get; private set; } = ImmutableCollectionsMarshal.AsImmutableArray(command.Keys);

    /// <summary>
    /// The keys that the end of its part must queue for. A long part leaves out the unchanged ones but the first, because the
    /// ends of all parts run at once.
    /// </summary>
    public ImmutableArray<BucketKey> KeysToFinish { get; private set; }

    public ReceivedCommand Received => command;

    public bool MayStoreValue => command.Command.MayStoreValue;

    public bool OnlyReads => command.Command.IsRead;

    public bool IsSequence => command.Command is CommandSequence;

    public bool NeedsMajority { get; } = command.NeedsMajority;

    public bool MayRunLong { get; } = IsLong(command.Command, command.Name);

    public bool MayRunBeforeRead => !MayRunLong;

    public ImmutableArray<BucketKey> MissingKeys { get; private set; } = [];

    /// <summary>A transaction that has run replies with a list.</summary>
    public bool IsApplied { get; private set; }

    /// <summary>The effects of the last run; null if there are none.</summary>
    public CommandEffects? Effects { get; private set; }

    public bool Publishes => Effects is { Messages.Count: > 0 };

    /// <summary>Returns the command of a call or of its transaction's part, if it has one.</summary>
    public static ReceivedCommand? CommandOf(IKeyFunction function) =>
        (((function as PartStep)?.Commands ?? function) as CommandFunction)?.Received;

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var values = new KeyValue?[found.Length];
        for (var i = 0; i < values.Length; i++) values[i] = ToKeyValue(found[i]);
        var names = Keys.AsSpan(0, found.Length);
        var now = _now ?? time.WallMilliseconds;
        var result = command.Run(names, values, inputs with { Now = now, Majority = time.Majority }, _evaluations + 1);
        MissingKeys = result.MissingKeys;
        Effects = result.Effects;
        IsApplied = result.Reply is Reply.List;
        if (!MissingKeys.IsEmpty)
        {
            Keys = [.. names, .. MissingKeys];
            _now = now;
            _evaluations++;
        }
        for (var i = 0; i < values.Length; i++)
        {
            if (values[i] is { } after) changes[i] = ContentOf(after);
        }

        KeysToFinish = values.Length > MaxShortKeys ? FirstAndChanged(names, values) : Keys;
        return result.Answer;
    }

    private static ImmutableArray<BucketKey> FirstAndChanged(ReadOnlySpan<BucketKey> names, KeyValue?[] changes)
    {
        var keys = ImmutableArray.CreateBuilder<BucketKey>();
        for (var i = 0; i < names.Length; i++)
        {
            if (i == 0 || changes[i] is not null) keys.Add(names[i]);
        }
        return keys.ToImmutable();
    }

    /// <summary>Whether a command is or contains a script, a SORT or an LCS, or is a long transaction.</summary>
    private static bool IsLong(ParsedCommand parsed, string name) => parsed switch
    {
        Transaction all => all.Keys.Count > MaxShortKeys
            || all.Commands.Any(static step => IsLong(step.Command, step.Invocation.Name)),
        MultiKeyCommand => name is RestrictedCommand.Name or "LCS" || RestrictedCommand.AppliesTo(name),
        _ => false,
    };

    private static KeyValue ToKeyValue(in KeyContent found) => found.IsHidden
        ? new() { Stamp = found.ChangeToken, History = ValueHistory.Replaced, HasHiddenValue = true }
        : new(found.Exists, found.Bytes, found.ExpiresAt)
        {
            Stamp = found.ChangeToken,
            Type = found.Members?.Type ?? ObjectType.Bytes,
            Members = found.Members,
            CollectionId = found.CollectionId,
            IsPartlyRestored = RestoredPart.IsUnfinished(found.RestoreMark),
            History = found.History,
            Earlier = found.Earlier,
            HasExpiredValue = found.HasExpired,
        };

    private static KeyContent ContentOf(in KeyValue after) => new(after.Exists, after.Bytes, after.ExpiresAt)
    {
        Members = after.Members,
        History = after.History,
        Earlier = after.Earlier,
        IsPermanent = after.IsPermanent,
    };
}
