using KvStore.Core.Objects;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Expiries;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Streams;
using KvStore.Redis.Commands.Strings;
using static KvStore.Redis.Commands.Keys.EventClasses;

namespace KvStore.Redis.Commands.Keys;

/// <summary>A keyspace event, with Redis's name and class.</summary>
internal readonly record struct KeyEvent(EventClasses Class, string Name, ReadOnlyMemory<byte> Key);

/// <summary>
/// Derives a command's keyspace events from the keys that it has changed, in the order of Redis. It reads the members of streams,
/// so it runs within the command's batch. One owner; not thread-safe.
/// </summary>
internal sealed class KeyEvents
{
    private readonly List<KeyEvent> _events = [];
    private readonly Invocation _command;
    private readonly CommandContext _at;

    private KeyEvents(Invocation command, CommandContext at)
    {
        _command = command;
        _at = at;
    }

    /// <summary>The options of INCREX or MSETEX, with their numbers.</summary>
    private HashSet<string> Options => field ??=
    [
        .. _command.Arguments.Skip(_command.Name == "MSETEX" ? 1 + 2 * (int)new Arguments(_command).Integer(0) : 1)
            .Select(ArgumentParser.Option),
    ];

    /// <param name="command">The command, which is no transaction or script.</param>
    /// <param name="reply">Its reply.</param>
    /// <param name="keys">The keys that it has changed, in the order of its arguments.</param>
    /// <param name="at">Its context.</param>
    public static IReadOnlyList<KeyEvent> Of(
        Invocation command, Reply reply, IReadOnlyList<KeyTransition> keys, CommandContext at)
    {
        // The node that has run the original commands publishes their events, unless the patch names one.
        if (command is { Name: PatchKey.Name, Arguments.Count: 2 }) return [];
        var events = new KeyEvents(command, at with { Work = null });
        if (command.Name is "LMOVE" or "BLMOVE" or "RPOPLPUSH" or "BRPOPLPUSH") events.OnListMove(keys[0], keys[^1]);
        else if (command.Name is "RENAME" or "RENAMENX") events.OnRename(keys[0], keys[^1]);
        else if (command.Name == PatchKey.Name) events.OnTransfer(keys[0]);
        else
        {
            foreach (var key in keys) events.OnKey(key, reply);
        }
        return events._events;
    }

    private static EventClasses ClassOf(string name, ObjectType type) => type switch
    {
        _ when name is "expire" or "persist" or "copy_to" or "restore" => Generic,
        ObjectType.Hash => Hashes,
        ObjectType.List => Lists,
        ObjectType.Set => Sets,
        ObjectType.SortedSet => SortedSets,
        ObjectType.Stream => EventClasses.Streams,
        ObjectType.Array => EventClasses.Arrays,
        _ => EventClasses.Strings,
    };

    private static bool HasNewExpiry(in KeyTransition key) =>
        key.After.ExpiresAt != 0 && key.After.ExpiresAt != key.Before.ExpiresAt;

    private void OnKey(in KeyTransition key, Reply reply)
    {
        var before = key.Before;
        var after = key.After;
        if (after.Exists && (!before.Exists || _command.Name is "COPY" or "RESTORE")) Add(NewKeys, "new", key);
        var name = after.Exists ? NameOfWrite(key, reply) : before.Exists ? NameOfRemoval(key, reply) : null;
        if (name == "set" || (name is not (null or "restore") && name.EndsWith("store", StringComparison.Ordinal)))
            OnReplaced(key);
        if (_command.Name == "MSETEX" && after.ExpiresAt != 0 && !HasOption("KEEPTTL")) Add(Generic, "expire", key);
        if (after.Type == ObjectType.Stream && _command.Name[0] == 'X') OnStream(key);
        else if (name is not null)
            Add(ClassOf(name, after.Exists ? after.Type : before.Type), name, key);
        if (name == "set" && _command.Name != "MSETEX" && HasNewExpiry(key)) Add(Generic, "expire", key);
        if (_command.Name is "HSETEX" or "HGETEX") OnFieldOptions(key);
        else if (_command.Name is "INCREX" or BoundedIncrement.CheckedName && after.Exists) OnIncrementOptions(key);
        else if (_command.Name is "COPY" or "RESTORE") OnReplaced(key);
        if (before.Exists && !after.Exists) Add(Generic, "del", key);
    }

    private void OnReplaced(in KeyTransition key)
    {
        if (!key.Before.Exists || !key.After.Exists) return;
        Add(Overwritten, "overwritten", key);
        if (key.Before.Type != key.After.Type) Add(TypeChanged, "type_changed", key);
    }

    private void OnTransfer(in KeyTransition key)
    {
        if (key.After.Exists) Add(NewKeys, "new", key);
        Add(Generic, ArgumentParser.Option(_command.Arguments[2]).ToLowerInvariant(), key);
        OnReplaced(key);
    }

    private void OnFieldOptions(in KeyTransition key)
    {
        var options = new FieldOptions(new Arguments(_command), _at);
        if (options.ExpiryOption is not (null or "KEEPTTL"))
            Add(Hashes, options.IsPast ? "hdel" : options.ExpiresAt == 0 ? "hpersist" : "hexpire", key);
    }

    private void OnIncrementOptions(in KeyTransition key)
    {
        if (key.Before.ExpiresAt != 0 && key.After.ExpiresAt == 0) Add(Generic, "persist", key);
        else if (HasOption("ENX") ? HasNewExpiry(key) : Options.Any(option => Expiry.UnitOf(option) is not null))
            Add(Generic, "expire", key);
    }

    private bool HasOption(string option) => Options.Contains(option);

    /// <summary>Returns the event of a command that removes members, and so may delete the key; otherwise null.</summary>
    private string? NameOfRemoval(in KeyTransition key, Reply reply) => _command.Name switch
    {
        "LPOP" or "RPOP" or "LREM" or "LTRIM" or "HDEL" or "SREM" or "SPOP" or "ZREM" or "ZPOPMIN" or "ZPOPMAX" =>
            _command.Name.ToLowerInvariant(),
        "BLPOP" or "BRPOP" or "BZPOPMIN" or "BZPOPMAX" => _command.Name[1..].ToLowerInvariant(),
        "LMPOP" or "BLMPOP" => EndOfPop() == "LEFT" ? "lpop" : "rpop",
        "ZMPOP" or "BZMPOP" => EndOfPop() == "MIN" ? "zpopmin" : "zpopmax",
        "ARDEL" or "ARDELRANGE" => _command.Name.ToLowerInvariant(),
        "HGETDEL" => "hdel",
        "HSETEX" => "hset",
        "ZREMRANGEBYRANK" => "zremrangebyrank",
        "ZREMRANGEBYSCORE" => "zremrangebyscore",
        "ZREMRANGEBYLEX" => "zremrangebylex",
        "SMOVE" when key.Key.Span.SequenceEqual(_command.Arguments[0].Span) => "srem",
        "HEXPIRE" or "HPEXPIRE" or "HEXPIREAT" or "HPEXPIREAT"
            when reply is Reply.List fields && fields.Items.Contains(new Reply.Integer(2)) => "hdel",
        _ => null,
    };

    private string? NameOfWrite(in KeyTransition key, Reply reply) => NameOfRemoval(key, reply) ?? _command.Name switch
    {
        "EXPIRE" or "PEXPIRE" or "EXPIREAT" or "PEXPIREAT" or "PERSIST" or "GETEX" or RenewIf.Name =>
            key.After.ExpiresAt != 0 ? "expire" : key.Before.ExpiresAt != 0 ? "persist" : null,
        "COPY" => "copy_to",
        "INCR" or "DECR" or "DECRBY" or CheckedIncrement.Name => "incrby",
        "BITFIELD" => "setbit",
        "PFMERGE" => "pfadd",
        "PFCOUNT" or "HGETEX" => null,
        "INCREX" or BoundedIncrement.CheckedName => HasOption("BYFLOAT") ? "incrbyfloat" : "incrby",
        "LPUSHX" or "RPUSHX" => _command.Name[..^1].ToLowerInvariant(),
        "HEXPIRE" or "HPEXPIRE" or "HEXPIREAT" or "HPEXPIREAT" => "hexpire",
        "SORT" => "sortstore",
        "GEOSEARCHSTORE" => "geosearchstore",
        "GEORADIUS" or "GEORADIUSBYMEMBER" => "georadiusstore",
        "ARSET" or "ARMSET" or "ARINSERT" or "ARRING" or "ARSEEK" => _command.Name.ToLowerInvariant(),
        "ZINCRBY" => "zincr",
        "ZADD" when reply is not Reply.Integer => "zincr",
        "RESTORE" or "INCRBY" or "INCRBYFLOAT" or "APPEND" or "SETRANGE" or "SETBIT" or "PFADD" or "LPUSH" or "RPUSH" or "LSET"
            or "LINSERT" or "HINCRBY" or "HINCRBYFLOAT" or "HPERSIST" or "SINTERSTORE" or "SUNIONSTORE" or "SDIFFSTORE"
            or "ZINTERSTORE" or "ZUNIONSTORE" or "ZDIFFSTORE" or "ZRANGESTORE" => _command.Name.ToLowerInvariant(),
        _ => key.After.Type switch
        {
            ObjectType.Bytes => "set",
            ObjectType.Hash => "hset",
            ObjectType.Set => "sadd",
            ObjectType.SortedSet => "zadd",
            _ => "restore",
        },
    };

    /// <summary>The end precedes the optional COUNT and its number.</summary>
    private string EndOfPop() =>
        ArgumentParser.Option(_command.Arguments[ArgumentParser.TryInteger(_command.Arguments[^1], out _) ? ^3 : ^1]);

    private void OnListMove(in KeyTransition from, in KeyTransition to)
    {
        var hasEnds = _command.Name.EndsWith("MOVE", StringComparison.Ordinal);
        if (!to.Before.Exists) Add(NewKeys, "new", to);
        Add(Lists, hasEnds && ArgumentParser.Option(_command.Arguments[3]) == "RIGHT" ? "rpush" : "lpush", to);
        Add(Lists, hasEnds && ArgumentParser.Option(_command.Arguments[2]) == "LEFT" ? "lpop" : "rpop", from);
        if (!from.After.Exists) Add(Generic, "del", from);
    }

    private void OnRename(in KeyTransition from, in KeyTransition to)
    {
        Add(NewKeys, "new", to);
        Add(Generic, "rename_from", from);
        Add(Generic, "rename_to", to);
        OnReplaced(to);
    }

    /// <summary>Delivering, claiming and acknowledging entries has no event, but may create a consumer.</summary>
    private void OnStream(in KeyTransition key)
    {
        var before = Open(key.Before);
        var after = Open(key.After);
        // A repeated idempotent addition only counts the duplicate.
        if (_command.Name == "XADD" && after.Header.LastId == before.Header.LastId) return;
        if (_command.Name is "XDELEX" or "XACKDEL" && after.Length < before.Length) Add(EventClasses.Streams, "xdel", key);
        else if (_command.Name is "XADD" or "XTRIM" or "XDEL" or "XSETID")
            Add(EventClasses.Streams, _command.Name.ToLowerInvariant(), key);
        else if (_command.Name == "XGROUP")
            Add(EventClasses.Streams, $"xgroup-{ArgumentParser.Option(_command.Arguments[0]).ToLowerInvariant()}", key);
        else if (after.Cells.Under(CellNames.AllConsumers).Count > before.Cells.Under(CellNames.AllConsumers).Count)
            Add(EventClasses.Streams, "xgroup-createconsumer", key);
        if (_command.Name == "XADD" && after.Length <= before.Length) Add(EventClasses.Streams, "xtrim", key);
    }

    private StreamDraft Open(KeyValue value) => new(new ObjectDraft(value, ObjectType.Stream, _at));

    private void Add(EventClasses eventClass, string name, in KeyTransition key) =>
        _events.Add(new KeyEvent(eventClass, name, key.Key));
}
