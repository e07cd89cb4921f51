using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands;

/// <summary>The body of a parsed command on one key. Like every body, it may be run more than once.</summary>
internal delegate Decision OnKey(KeyValue current, CommandContext at);

/// <summary>The body of a command on the members of one object.</summary>
internal delegate Reply OnObject(ObjectDraft draft);

/// <summary>The body of a command on several keys. It must change no key if it returns or throws an error.</summary>
internal delegate Reply OnKeys(KeyValues keys, CommandContext at);

/// <summary>The body of a command on several objects, or on one whose key is not the first argument.</summary>
internal delegate Reply OnObjects(ObjectDrafts drafts);

/// <summary>
/// Defines the commands of one Redis command group. A definition's last argument parses the command and returns its body. Both
/// report an error by throwing a <see cref="RefusedException"/>, and a body may also return it. Immutable.
/// </summary>
/// <param name="group">The group's name in COMMAND DOCS.</param>
/// <param name="type">The type that the key of a single-key command must have, or null for any type.</param>
internal sealed class CommandGroup(string group, ObjectType? type)
{
    public CommandTableEntry OnKey(string name, int arity, CommandFlags flags, string summary, Func<Arguments, OnKey> parse) =>
        Define(name, arity, KeyPositions.One, flags, summary, arguments => CommandOf(flags, parse(arguments)));

    public CommandTableEntry OnObject(
        string name, int arity, CommandFlags flags, string summary, Func<Arguments, OnObject> parse) =>
        OnKey(name, arity, flags | CommandFlags.NeedsMembers, summary, arguments => OnDraft(parse(arguments)));

    public CommandTableEntry OnKeys(
        string name, int arity, KeyPositions keys, CommandFlags flags, string summary, Func<Arguments, OnKeys> parse,
        FindKeys? find = null)
    {
        return Define(name, arity, keys, flags, summary, Parse) with { MovableKeys = find };

        ParsedCommand Parse(Arguments arguments) =>
            new OfKeys(flags, parse(arguments), find?.Invoke(arguments.All) ?? [.. keys.Of(arguments.All)]);
    }

    public CommandTableEntry OnObjects(
        string name, int arity, KeyPositions keys, CommandFlags flags, string summary, Func<Arguments, OnObjects> parse,
        FindKeys? find = null) =>
        OnKeys(name, arity, keys, flags, summary, arguments => OnDrafts(parse(arguments)), find);

    /// <summary>Defines a command with a fixed number of leading keys, followed by a count and that many more keys.</summary>
    public CommandTableEntry Counted(
        string name, int arity, int before, CommandFlags flags, string summary, Func<Arguments, OnObjects> parse) =>
        OnObjects(name, arity, before == 0 ? KeyPositions.None : KeyPositions.One, flags, summary, parse, arguments =>
            ArgumentParser.TryInteger(arguments[before], out var count) && count > 0 && count < arguments.Count - before
                ? [.. arguments.Take(before), .. arguments.Skip(before + 1).Take((int)count)]
                : []);

    /// <summary>Defines a command whose parser builds the <see cref="ParsedCommand"/>, and so chooses how it runs.</summary>
    public CommandTableEntry Define(
        string name, int arity, KeyPositions keys, CommandFlags flags, string summary, Func<Arguments, ParsedCommand> parse) =>
        new(new CommandMetadata(name, arity, keys, flags, group, summary), parse);

    /// <summary>Returns the command that runs a body on one key of the group's type.</summary>
    public KeyCommand CommandOf(CommandFlags flags, OnKey body) => new OfOneKey(type, flags, body);

    private OnKey OnDraft(OnObject body) => (current, at) =>
    {
        var draft = new ObjectDraft(current, type ?? current.Type, at);
        var reply = body(draft);
        return new Decision(draft.Change, reply);
    };

    private static OnKeys OnDrafts(OnObjects body) => (keys, at) =>
    {
        var drafts = new ObjectDrafts(keys, at);
        var reply = body(drafts);
        return drafts.Keep() ?? reply;
    };

    private static AccessMode AccessOf(CommandFlags flags) =>
        flags.HasFlag(CommandFlags.Reads) ? AccessMode.Reads : AccessMode.Updates;

    private sealed record OfOneKey(ObjectType? Type, CommandFlags Flags, OnKey Body) : KeyCommand
    {
        public override AccessMode Access => AccessOf(Flags);

        public override bool MayStoreValue => Flags.HasFlag(CommandFlags.Stores);

        public override bool ReadsMembers => Flags.HasFlag(CommandFlags.NeedsMembers);

        public override bool IgnoresValue => Flags.HasFlag(CommandFlags.IgnoresValue);

        private protected override ObjectType? WorksOn => Type;

        private protected override Decision Decide(KeyValue current, CommandContext at)
        {
            try
            {
                return Body(current, at);
            }
            catch (RefusedException refused)
            {
                return Decision.Only(refused.Error);
            }
        }
    }

    private sealed record OfKeys(CommandFlags Flags, OnKeys Body, IReadOnlyList<ReadOnlyMemory<byte>> Named) : MultiKeyCommand
    {
        public override IReadOnlyList<ReadOnlyMemory<byte>> Keys => Named;

        public override AccessMode Access => AccessOf(Flags);

        public override bool MayStoreValue => Flags.HasFlag(CommandFlags.Stores);

        public override Reply Run(KeyValues keys, CommandContext at)
        {
            try
            {
                return Body(keys, at);
            }
            catch (RefusedException refused)
            {
                return refused.Error;
            }
        }
    }
}
