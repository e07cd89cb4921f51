using KvStore.Core.Objects;

namespace KvStore.Commands;

/// <summary>
/// A command on one key, as a pure function: what the key holds, the time and a random number make a change and an answer. Whoever runs it carries the change
/// out, and may run it again on something else where that did not go.
/// <para>Invariants: (1) equal arguments give equal decisions, on every node; (2) what is past its time is not there; (3) no value is put that is larger than
/// one may be; (4) a decision whose answer is an error changes nothing.</para>
/// </summary>
public abstract record KeyCommand : Command
{
    private protected KeyCommand()
    {
    }

    /// <summary>Whether it looks at what the key holds, and whether it may change that.</summary>
    public abstract Access Access { get; }

    public override bool NeedsRoom => Access != Access.Reads;

    /// <summary>Whether it looks into a hash, list, set or sorted set. It then runs at the key's home, also if it only reads.</summary>
    public virtual bool ReadsMembers => false;

    /// <summary>Whether who does not know if it was done may send it again: what is there then is the same.</summary>
    public virtual bool IsRepeatable => Access != Access.Updates;

    /// <summary>
    /// What the key holds if the client is right, as far as the command looks at it; null when he does not say. It may be run on that first, and again on what
    /// the key does hold where that is something else.
    /// </summary>
    public virtual Held? Expected => null;

    /// <summary>What the key must hold, if it holds anything; null for any type.</summary>
    private protected virtual ObjectType? WorksOn => null;

    /// <summary>Decides.</summary>
    public Decision Run(Held held, Circumstances at)
    {
        if (Level > at.Level) return Decision.Only(CommandErrors.NotYet);
        if (held.IsPast(at.ExpiryTime)) held = held.Emptied();
        if (held.Exists && WorksOn is { } type && held.Type != type) return Decision.Only(CommandErrors.WrongType);
        var decision = Decide(held, at);
        return decision.Change is { Longest: var bytes } && bytes > at.MaxValueBytes
            ? Decision.Only(CommandErrors.TooLarge(bytes, at.MaxValueBytes))
            : decision;
    }

    private protected abstract Decision Decide(Held held, Circumstances at);
}

/// <summary>What a command does with what a key holds.</summary>
public enum Access
{
    /// <summary>Looks at it, and changes nothing.</summary>
    Reads = 0,

    /// <summary>Changes it, and does not look: its decision is the same whatever is there.</summary>
    Writes = 1,

    /// <summary>Looks at it, and may change it.</summary>
    Updates = 2,
}
