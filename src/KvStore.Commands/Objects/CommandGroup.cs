using KvStore.Core.Objects;

namespace KvStore.Commands.Objects;

/// <summary>The body of a parsed command on one object. It may be run more than once.</summary>
internal delegate Reply OnObject(ObjectDraft draft);

/// <summary>The body of a command that checks the key's type itself.</summary>
internal delegate Decision OnKey(KeyValue current, CommandContext at);

/// <summary>The body of a command that has several keys, or whose key is not the first argument.</summary>
internal delegate Reply OnObjects(ObjectDrafts drafts);

/// <summary>Defines the commands of one Redis command group.</summary>
/// <param name="group">The group's name in COMMAND DOCS.</param>
/// <param name="type">The type that the key must have, or null for any type.</param>
internal sealed class CommandGroup(string group, ObjectType? type)
{
    public CommandDefinition One(string name, int arity, CommandTraits traits, string summary, Func<Arguments, OnObject> parse) =>
        Plain(name, arity, traits, summary, args => OnDraft(parse(args)));

    public CommandDefinition Plain(string name, int arity, CommandTraits traits, string summary, Func<Arguments, OnKey> parse) =>
        new(name, arity, KeyRange.One, invocation =>
            new OfOneKey(type, traits, parse(new Arguments(invocation))))
        {
            About = new CommandDocs(group, traits, summary),
        };

    public CommandDefinition Joint(
        string name, int arity, KeyRange keys, CommandTraits traits, string summary, Func<Arguments, OnObjects> parse,
        FindKeys? find = null)
    {
        return new CommandDefinition(name, arity, keys, Parse)
        {
            About = new CommandDocs(group, traits, summary),
            MovableKeys = find,
        };

        ParseOutcome Parse(Invocation invocation) =>
            new OfKeys(
                traits, parse(new Arguments(invocation)),
                find?.Invoke(invocation.Arguments) ?? [.. keys.Of(invocation.Arguments)]);
    }

    /// <summary>Defines a command with a fixed number of leading keys, followed by a count and that many more keys.</summary>
    public CommandDefinition Counted(
        string name, int arity, int before, CommandTraits traits, string summary, Func<Arguments, OnObjects> parse) =>
        Joint(name, arity, before == 0 ? KeyRange.None : KeyRange.One, traits, summary, parse, arguments =>
            ArgumentParser.TryInteger(arguments[before], out var count) && count > 0 && count < arguments.Count - before
                ? [.. arguments.Take(before), .. arguments.Skip(before + 1).Take((int)count)]
                : []);

    private OnKey OnDraft(OnObject run) => (current, at) =>
    {
        var draft = new ObjectDraft(current, type ?? current.Type, at);
        var answer = run(draft);
        return new Decision(draft.Change, answer);
    };

    private sealed record OfOneKey(ObjectType? Type, CommandTraits Traits, OnKey Function) : KeyCommand
    {
        public override AccessMode Access => Traits.HasFlag(CommandTraits.Reads) ? AccessMode.Reads : AccessMode.Updates;

        public override bool MayStoreValue => Traits.HasFlag(CommandTraits.Stores);

        public override bool ReadsMembers => Type != ObjectType.Bytes;

        private protected override ObjectType? WorksOn => Type;

        private protected override Decision Decide(KeyValue current, CommandContext at)
        {
            try
            {
                return Function(current, at);
            }
            catch (RefusedException refused)
            {
                return Decision.Only(refused.Error);
            }
        }
    }

    private sealed record OfKeys(CommandTraits Traits, OnObjects Function, IReadOnlyList<ReadOnlyMemory<byte>> Named)
        : MultiKeyCommand
    {
        public override IReadOnlyList<ReadOnlyMemory<byte>> Keys => Named;

        public override AccessMode Access => Traits.HasFlag(CommandTraits.Reads) ? AccessMode.Reads : AccessMode.Updates;

        public override bool MayStoreValue => Traits.HasFlag(CommandTraits.Stores);

        public override Reply Run(KeyValues keys, CommandContext at)
        {
            try
            {
                var drafts = new ObjectDrafts(keys, at);
                var answer = Function(drafts);
                return drafts.Keep() ?? answer;
            }
            catch (RefusedException refused)
            {
                return refused.Error;
            }
        }
    }
}
