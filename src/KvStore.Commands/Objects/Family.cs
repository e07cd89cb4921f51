using KvStore.Core.Objects;
using KvStore.Core.Placement;

namespace KvStore.Commands.Objects;

/// <summary>What a command does to the object of its key, once its arguments are understood. It may be run more than once.</summary>
internal delegate Answer OnObject(Draft draft);

/// <summary>The same, for a command that looks at the key's type itself.</summary>
internal delegate Decision OnKey(Held held, Circumstances at);

/// <summary>The same, for a command whose keys are several, or don't come first.</summary>
internal delegate Answer OnObjects(Drafts drafts);

/// <summary>Defines the commands of one of Redis's groups, from <see cref="RingLevel.Objects"/> on.</summary>
/// <param name="group">As COMMAND DOCS names it.</param>
/// <param name="type">What their key must hold; null for anything.</param>
internal sealed class Family(string group, ObjectType? type)
{
    public CommandDefinition One(string name, int arity, Traits traits, string summary, Func<Terms, OnObject> parse) =>
        Plain(name, arity, traits, summary, terms => OnDraft(parse(terms)));

    public CommandDefinition Plain(string name, int arity, Traits traits, string summary, Func<Terms, OnKey> parse) =>
        new(name, arity, KeyRange.One, invocation => new OfOneKey(type, traits, parse(new Terms(invocation))) { Level = RingLevel.Objects })
        {
            About = new CommandAbout(group, traits, summary),
        };

    public CommandDefinition Joint(string name, int arity, KeyRange keys, Traits traits, string summary, Func<Terms, OnObjects> parse, FindKeys? find = null)
    {
        return new CommandDefinition(name, arity, keys, Parse) { About = new CommandAbout(group, traits, summary), MovableKeys = find };

        Parsed Parse(Invocation invocation) =>
            new OfKeys(traits, parse(new Terms(invocation)), find?.Invoke(invocation.Arguments) ?? [.. keys.Of(invocation.Arguments)])
            {
                Level = RingLevel.Objects,
            };
    }

    /// <summary>A command with so many keys first, and then a number that says how many more follow.</summary>
    public CommandDefinition Counted(string name, int arity, int before, Traits traits, string summary, Func<Terms, OnObjects> parse) =>
        Joint(name, arity, before == 0 ? KeyRange.None : KeyRange.One, traits, summary, parse, arguments =>
            Words.TryInteger(arguments[before], out var count) && count > 0 && count < arguments.Count - before
                ? [.. arguments.Take(before), .. arguments.Skip(before + 1).Take((int)count)]
                : []);

    private OnKey OnDraft(OnObject run) => (held, at) =>
    {
        var draft = new Draft(held, type ?? held.Type, at);
        var answer = run(draft);
        return new Decision(draft.Change, answer);
    };

    private sealed record OfOneKey(ObjectType? Type, Traits Traits, OnKey Function) : KeyCommand
    {
        public override Access Access => Traits.HasFlag(Traits.Reads) ? Access.Reads : Access.Updates;

        public override bool NeedsRoom => Traits.HasFlag(Traits.Stores);

        public override bool ReadsMembers => Type != ObjectType.Bytes;

        private protected override ObjectType? WorksOn => Type;

        private protected override Decision Decide(Held held, Circumstances at)
        {
            try
            {
                return Function(held, at);
            }
            catch (RefusedException refused)
            {
                return Decision.Only(refused.Error);
            }
        }
    }

    private sealed record OfKeys(Traits Traits, OnObjects Function, IReadOnlyList<ReadOnlyMemory<byte>> Named) : JointCommand
    {
        public override IReadOnlyList<ReadOnlyMemory<byte>> Keys => Named;

        public override Access Access => Traits.HasFlag(Traits.Reads) ? Access.Reads : Access.Updates;

        public override bool NeedsRoom => Traits.HasFlag(Traits.Stores);

        public override Answer Run(HeldKeys keys, Circumstances at)
        {
            try
            {
                var drafts = new Drafts(keys, at);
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
