using KvStore.Core;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Placement;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Streams;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>The result of a command on the shadow copy is not known to be the source's. A new snapshot corrects that.</summary>
internal sealed class ReplayException(string command, string reason) : Exception($"{command} cannot be repeated: {reason}")
{
    public string Command { get; } = command;
}

/// <summary>
/// Runs the commands of a replication stream on a shard of the shadow copy, with the functions that the nodes use. Redis sends
/// only commands that have succeeded, and replaces random and relative arguments with their results. Not thread-safe.
/// </summary>
internal sealed class CommandReplay(ShardWriter shard, StreamPosition start, FollowRules rules)
{
    /// <summary>If the source's clock is further ahead, in milliseconds, its expiries count as writes of clients.</summary>
    private const long MaxClockDifference = 1000;

    /// <summary>No key expires by this time, as on any replica of Redis.</summary>
    private static readonly MajorityTime BeforeAllExpiries = new() { Reached = 0 };

    private readonly Dictionary<int, DatabaseDraft> _drafts = [];
    private int _database = start.Database;
    private long _offset = start.Offset;

    public bool IsInTransaction { get; private set; }

    /// <summary>The name of the last command that a client has sent, as opposed to one for an expiry or for replicas.</summary>
    public string? LastWrite { get; private set; }

    /// <summary>The number of such commands.</summary>
    public long Writes { get; private set; }

    private DatabaseDraft Draft => DraftOf(_database);

    /// <param name="command">The next command.</param>
    /// <param name="offset">The offset of its end.</param>
    /// <param name="now">The time in Unix milliseconds.</param>
    /// <exception cref="ReplayException">The command cannot be repeated, and this instance must be discarded.</exception>
    /// <exception cref="TransferAbortedException">It writes a key that is refused.</exception>
    public void Run(Invocation command, long offset, long now)
    {
        _offset = offset;
        switch (command.Name)
        {
            case "PING" or "REPLCONF" or "PUBLISH" or "SPUBLISH" or "SCRIPT" or "PFCOUNT":
                break;
            case "MULTI" or "EXEC":
                IsInTransaction = command.Name == "MULTI";
                break;
            case "SELECT":
                _database = NumberAt(command, 0);
                break;
            case "CLUSTER" when OptionAt(command, 0) == "SYNCSLOTS":
                break;
            case "FUNCTION":
                if (AddsLibrary(command)) rules.RefuseLibraries();
                break;
            default:
                if (!MayBeExpiry(command, now)) CountWrite(command);
                Write(command, now);
                break;
        }
    }

    /// <summary>Stores the results and the offset of the commands so far.</summary>
    public void Commit()
    {
        Invariant.Check(!IsInTransaction, "the shadow copy is never within a transaction");
        WriteDrafts();
        shard.Commit(start with { Offset = _offset, Database = _database });
    }

    private static string OptionAt(Invocation command, int index) =>
        index < command.Arguments.Count ? ArgumentParser.Option(command.Arguments[index]) : "";

    /// <summary>Returns 0 if the command lacks the option.</summary>
    private static int OptionIndex(Invocation command, string option, int first = 1) =>
        Enumerable.Range(first, command.Arguments.Count).FirstOrDefault(index => OptionAt(command, index) == option);

    private static int NumberAt(Invocation command, int index) =>
        index < command.Arguments.Count && ArgumentParser.TryInteger(command.Arguments[index], out var number)
        && number is >= 0 and <= int.MaxValue
            ? (int)number
            : throw new ReplayException(command.Name, "its arguments are unknown");

    /// <summary>An atomic migration of slots restores the source shard's libraries, even if there are none.</summary>
    private static bool AddsLibrary(Invocation function) => OptionAt(function, 0) switch
    {
        "RESTORE" => function.Arguments is [_, { Length: > Payload.Trailer }, ..],
        var subcommand => subcommand == "LOAD",
    };

    private static Predicate<int> SlotsOf(Invocation trim)
    {
        if (OptionAt(trim, 0) != "RANGES") throw new ReplayException(trim.Name, "its arguments are unknown");
        var ranges = Enumerable.Range(0, NumberAt(trim, 1))
            .Select(range => (First: NumberAt(trim, 2 + 2 * range), Last: NumberAt(trim, 3 + 2 * range))).ToList();
        return slot => ranges.Exists(range => slot >= range.First && slot <= range.Last);
    }

    private void CountWrite(Invocation command)
    {
        LastWrite = command.Name;
        Writes++;
    }

    private bool MayBeExpiry(Invocation command, long now)
    {
        var expiresAt = command switch
        {
            { Name: "DEL" or "UNLINK", Arguments: [var key] } => Draft.Values.Find(key, now: 0).ExpiresAt,
            { Name: "HDEL", Arguments: [var key, var field, ..] } =>
                Draft.Values.Find(key, now: 0).Members?.Find(field.Span)?.ExpiresAt ?? 0,
            _ => 0,
        };
        return expiresAt != 0 && expiresAt <= now + MaxClockDifference;
    }

    private void Write(Invocation command, long now)
    {
        switch (command.Name)
        {
            case "DEL" or "UNLINK":
                foreach (var name in command.Arguments) Draft.Delete(name);
                break;
            case "FLUSHDB" or "FLUSHALL":
                DeleteAll(command.Name == "FLUSHDB" ? _database : null, static _ => true);
                break;
            case "TRIMSLOTS":
                DeleteAll(database: null, SlotsOf(command));
                break;
            case "CLUSTER" when OptionAt(command, 0) == "FLUSHSLOT" && NumberAt(command, 1) is var flushed:
                DeleteAll(database: null, slot => slot == flushed);
                break;
            case "RESTORE" or "RESTORE-ASKING":
                Restore(command);
                break;
            case "COPY":
                var option = OptionIndex(command, "DB", first: 2);
                Copy(command, option > 0 ? NumberAt(command, option + 1) : _database, command.Arguments[1]);
                break;
            case "MOVE":
                Copy(command, NumberAt(command, 1), command.Arguments[0]);
                Draft.Delete(command.Arguments[0]);
                break;
            case "SORT" when OptionIndex(command, "BY") > 0 && OptionIndex(command, "ALPHA") > 0:
                throw new ReplayException(command.Name, "with BY and ALPHA, the order of equal weights is not defined");
            case var name when CommandTable.Find(name) is null:
                PassOver(command);
                break;
            default:
                RunOnKeys(command, now);
                break;
        }
    }

    /// <summary>An unknown command may be passed over if it works on a key of a module, which is its first argument.</summary>
    private void PassOver(Invocation command)
    {
        if (command.Arguments is not [var key, ..]) throw new ReplayException(command.Name, "it is unknown");
        if (Draft.IsRefused(key)) return;
        var isOfModule = command.Name.Contains('.', StringComparison.Ordinal) || command.Name == "VADD";
        if (!isOfModule || Draft.Values.Find(key, now: 0).Exists) throw new ReplayException(command.Name, "it is unknown");
        Draft.Refuse(key, $"It is written by {command.Name}, the command of a module.");
    }

    private void RunOnKeys(Invocation invocation, long now)
    {
        var definition = Array.Find(StreamCommands.Replicated, form => form.Name == invocation.Name)
            ?? CommandTable.Find(invocation.Name);
        if (!CommandTable.TryParseAs(definition, invocation, out var command, out var wrong))
            throw new ReplayException(invocation.Name, wrong.Text);
        if (command.KeysIn(invocation).Any(Draft.IsRefused) && !TryAdmit(command, invocation)) return;

        // The positions of a list's elements are random. After a crash they must be those that the cluster already has.
        var context = new CommandContext(now, Mix64.Finish((ulong)_offset), int.MaxValue) { Majority = BeforeAllExpiries };
        if (Draft.Values.Run(command, invocation, context) is Reply.Error error)
            throw new ReplayException(invocation.Name, error.Text);
    }

    /// <summary>Returns whether a command on a refused key can run, because it replaces the whole value.</summary>
    private bool TryAdmit(ParsedCommand command, Invocation invocation)
    {
        if (command.KeysIn(invocation).ToList() is not [var name])
            throw new ReplayException(invocation.Name, "it uses a key that is not imported");
        if (command is KeyCommand { Access: AccessMode.Writes }) Draft.Delete(name);
        else if (SourceValue.RefusalOfName(name) is { } reason) Draft.Refuse(name, reason);
        return !Draft.IsRefused(name);
    }

    /// <summary>The command itself has the limits of a request. Redis has made the expiry absolute.</summary>
    private void Restore(Invocation command)
    {
        if (command.Arguments is not [var name, var expiry, var payload, ..] || !ArgumentParser.TryInteger(expiry, out var at))
            throw new ReplayException(command.Name, "its arguments are unknown");
        var (value, refusal) = SourceValue.OfPayload(payload, at);
        Draft.Delete(name);
        if (refusal is not null) Draft.Refuse(name, refusal);
        else if (value.Exists) Draft.Values.Apply(name, Change.CopyOf(value));
    }

    private void Copy(Invocation command, int database, ReadOnlyMemory<byte> target)
    {
        var value = Draft.Values.Find(command.Arguments[0], now: 0);
        if (!value.Exists) throw new ReplayException(command.Name, "it uses a key that is not imported");
        DraftOf(database).Delete(target);
        DraftOf(database).Values.Apply(target, Change.CopyOf(value));
    }

    private void DeleteAll(int? database, Predicate<int> hasSlot)
    {
        WriteDrafts();
        shard.DeleteAll(database, (key, _) => hasSlot(HashSlot.Of(key.Name.Span)));
    }

    private DatabaseDraft DraftOf(int database)
    {
        if (_drafts.TryGetValue(database, out var draft)) return draft;
        return _drafts[database] = new DatabaseDraft(shard, database);
    }

    private void WriteDrafts()
    {
        foreach (var draft in _drafts.Values) draft.Write();
        _drafts.Clear();
    }
}
