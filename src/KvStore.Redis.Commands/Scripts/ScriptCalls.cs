using System.Collections.Frozen;
using System.Text;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.PubSub;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Keys;

namespace KvStore.Redis.Commands.Scripts;

/// <summary>Implements redis.call for one run of a script: runs commands on declared and undeclared keys.</summary>
internal sealed class ScriptCalls(
    KeyValues keys, IReadOnlyList<ReadOnlyMemory<byte>> declared, CommandContext at, bool onlyReads)
{
    private static readonly FrozenSet<string> Forbidden = FrozenSet.Create(
        "EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO", "SCRIPT", "FCALL", "FCALL_RO", "FUNCTION", "MULTI", "EXEC", "DISCARD",
        "WATCH", "UNWATCH", "AUTH", "HELLO", "QUIT", "RESET", "CLIENT", "CONFIG", "SUBSCRIBE", "PSUBSCRIBE", "MONITOR", "WAIT",
        "SHUTDOWN", "SELECT", "INFO", "DBSIZE", "RANDOMKEY", "FLUSHDB", "FLUSHALL",
        "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE", "PUBSUB", "WAITAOF");

    private static readonly Reply.Error ReadOnly = Wrong("Write commands are not allowed from read-only scripts.");

    private static readonly Reply.Error WrongNumber = Wrong("Wrong number of args calling Redis command from script");

    private readonly SplitMix64 _random = new(at.Random);

    /// <summary>The <see cref="FullBucketRule"/> for the script's first write command; null before it.</summary>
    public bool? FirstWriteNeedsRoom { get; private set; }

    /// <summary>Whether the function that has run was registered with the flag <c>allow-oom</c>.</summary>
    public bool FunctionAllowsOom { get; set; }

    /// <summary>Collects the keys of the commands that only read; null if they are not needed.</summary>
    public HashSet<ReadOnlyMemory<byte>>? KeysRead { get; init; }

    public bool HasTooManyKeys => keys.Undeclared.HasTooManyKeys;

    public static long SizeOf(List<ReadOnlyMemory<byte>> words) => words.Sum(static word => (long)word.Length);

    public static bool Knows(ReadOnlySpan<byte> word) =>
        NameOf(word) is var name
        && (name is "TIME" or "PING" or "ECHO" or "PUBLISH" or "SPUBLISH" or "KEYS" or "SCAN" || Forbidden.Contains(name)
            || CommandTable.Find(name) is not null);

    /// <param name="words">The command's name and its arguments.</param>
    /// <param name="steps">The command's cost: its work on members and the size of the values that it produced.</param>
    public Reply Run(List<ReadOnlyMemory<byte>> words, out long steps)
    {
        steps = 0;
        var invocation = new Invocation(NameOf(words[0].Span), words[1..]);
        if (Forbidden.Contains(invocation.Name) || invocation.Name.StartsWith("KV.", StringComparison.Ordinal))
            return Wrong("This Redis command is not allowed from script");
        if (invocation.Name is "PUBLISH" or "SPUBLISH") return Publish(invocation, ref steps);
        if (invocation.Name is "TIME" or "PING" or "ECHO" or "KEYS" or "SCAN" && !Allows(words))
            return Denied(Denial.Role, invocation.Name);
        if (invocation.Name is "KEYS" or "SCAN") return List(invocation, ref steps);
        if (CommandTable.Find(invocation.Name) is not { } definition) return WithoutKeys(invocation);
        if (!definition.Takes(words.Count)) return WrongNumber;
        if (!CommandTable.TryParse(invocation, out var command, out var wrong)) return wrong;
        var denial = DenialOf(command, invocation);
        if (denial != Denial.None) return Denied(denial, invocation.Name);
        if (onlyReads && !Reads(command)) return ReadOnly;
        if (definition.IsWrite && !command.IsRead) FirstWriteNeedsRoom ??= FullBucketRule.NeedsRoom(command, invocation);
        var before = new List<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)>();
        foreach (var key in command.KeysIn(invocation))
        {
            if (keys.Use(key, declared.Count == 0 ? default : declared[0], at) is { } refusal
                && !declared.Contains(key, BytesComparer.Instance))
                return refusal;
            before.Add((key, keys.Find(key, at.ExpiryTime).Bytes));
        }
        if (KeysRead is not null && Reads(command)) KeysRead.UnionWith(command.KeysIn(invocation));
        // The record of a change keeps the command's arguments.
        if (at.RecordsChanges && !Reads(command)) keys.Work.Hold(SizeOf(words));
        var worked = keys.Work.Steps;
        var reply = keys.Run(command, invocation, at with { Random = _random.Next() });
        steps = keys.Work.Steps - worked - keys.Effort.TakeExtraSteps();
        foreach (var (key, value) in before)
            steps += keys.Find(key, at.ExpiryTime).Bytes is var after && after.Equals(value) ? 0 : after.Length / 16;
        return reply;
    }

    /// <summary>Implements redis.acl_check_cmd for a known command. One that cannot be parsed is checked by its name.</summary>
    public bool Allows(List<ReadOnlyMemory<byte>> words)
    {
        if (at.Rights is not { } rights) return true;
        var invocation = new Invocation(NameOf(words[0].Span), words[1..]);
        if (invocation is ("PUBLISH" or "SPUBLISH", [var channel, ..]))
            return DenialOf(invocation.Name, channel) == Denial.None;
        return CommandTable.TryParse(invocation, out var command, out _)
            ? DenialOf(command, invocation) == Denial.None
            : rights.Allows(Access.Of(CommandTable.Find(invocation.Name) is { IsWrite: true } ? Role.Write : Role.Read)
                .As(invocation.Name, words.Count > 1 ? words[1].Span : default));
    }

    private Denial DenialOf(ParsedCommand command, Invocation invocation) =>
        at.Rights is { } rights ? CommandRights.Check(rights, BucketName.Default, command, invocation) : Denial.None;

    private Denial DenialOf(string command, ReadOnlyMemory<byte> channel) =>
        at.Rights?.Check(Access.ToChannel(Role.Write, channel.Span).As(command, channel.Span)) ?? Denial.None;

    private static Reply.Error Denied(Denial denial, string name) => Wrong("ACL failure in script: " + denial switch
    {
        Denial.Role => $"No permissions to run the '{name.ToLowerInvariant()}' command",
        Denial.Channel => CommandErrors.ChannelDenied.Text,
        _ => CommandErrors.KeyDenied.Text,
    });

    /// <summary>Keeps a message until the script's changes are acknowledged. Its steps bound the size of all of them.</summary>
    private Reply Publish(Invocation invocation, ref long steps)
    {
        if (invocation.Arguments is not [var name, var payload]) return WrongNumber;
        var denial = DenialOf(invocation.Name, name);
        if (denial != Denial.None) return Denied(denial, invocation.Name);
        if (onlyReads) return ReadOnly;
        if (PublishErrors.Of(name.Length, payload.Length, at.MaxValueBytes) is { } refusal) return refusal;
        var channel = new Topic(invocation.Name == "SPUBLISH" ? TopicKind.ShardChannel : TopicKind.Channel, name);
        if (at.ReservesSentinelChannels && SentinelChannels.Include(channel)) return PublishErrors.SentinelChannel;
        keys.Effects.Publish(new ScriptMessage(name, payload, channel.Kind == TopicKind.ShardChannel));
        steps = new Publication(channel, payload).Size;
        keys.Work.Hold(steps);
        return new Reply.Integer(at.ReceiversOf?.Invoke(channel) ?? 0);
    }

    private Reply List(Invocation invocation, ref long steps)
    {
        var isKeys = invocation.Name == "KEYS";
        if (invocation.Arguments.Count == 0 || (isKeys && invocation.Arguments.Count > 1)) return WrongNumber;
        if (keys.Listings is not { } listings) return keys.Undeclared.RefuseListing(invocation.Name);
        if (isKeys) return listings.Keys(invocation.Arguments[0], keys, at, out steps);
        if (!ScanOptions.TryParse(invocation.Arguments, out var options, out var wrong)) return wrong;
        return listings.Scan(options, keys, at, out steps);
    }

    private Reply WithoutKeys(Invocation invocation) => invocation switch
    {
        ("TIME", []) =>
            new Reply.List(
                [
                    new Reply.Bytes(ArgumentParser.OfInteger(at.Now / 1000)),
                    new Reply.Bytes(ArgumentParser.OfInteger(at.Now % 1000 * 1000)),
                ]),
        ("PING", []) => new Reply.Status("PONG"),
        ("PING" or "ECHO", [var word]) => new Reply.Bytes(word),
        ("TIME" or "PING" or "ECHO", _) => WrongNumber,
        _ => Wrong("Unknown Redis command called from script"),
    };

    private static bool Reads(ParsedCommand command) => command switch
    {
        ScatterCommand scatter => CommandTable.TryParse(scatter.Parts.First(), out var part, out _) && Reads(part),
        _ => command.IsRead,
    };

    private static string NameOf(ReadOnlySpan<byte> word) =>
        word.Length > CommandLimits.MaxName ? "" : Encoding.Latin1.GetString(word).ToUpperInvariant();

    private static Reply.Error Wrong(string text) => new("ERR", text);
}
