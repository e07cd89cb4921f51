using System.Diagnostics;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Expiries;

/// <summary>The commands that read and set a key's expiry.</summary>
internal static class ExpiryCommands
{
    private static readonly CommandGroup Generic = new("generic", type: null);

    public static readonly CommandTableEntry[] All =
    [
        Generic.OnKey("EXPIRE", -3, Stores | Fast | NeedsMajority, "Sets the time to live in seconds.",
            arguments => Expire(arguments, ExpiryUnit.Seconds)),
        Generic.OnKey("PEXPIRE", -3, Stores | Fast | NeedsMajority, "Sets the time to live in milliseconds.",
            arguments => Expire(arguments, ExpiryUnit.Milliseconds)),
        Generic.OnKey("EXPIREAT", -3, Stores | Fast | NeedsMajority, "Sets the expiry as a Unix time in seconds.",
            arguments => Expire(arguments, ExpiryUnit.SecondsSince1970)),
        Generic.OnKey("PEXPIREAT", -3, Stores | Fast | NeedsMajority, "Sets the expiry as a Unix time in milliseconds.",
            arguments => Expire(arguments, ExpiryUnit.MillisecondsSince1970)),
        Generic.OnKey("PERSIST", 2, Stores | Fast | NeedsMajority, "Removes the expiry.", _ => Persist),
        Generic.OnKey("TTL", 2, Reads | Fast | IgnoresValue, "Returns the remaining time to live in seconds.",
            _ => Show(ExpiryUnit.Seconds)) with { Tips = CommandTips.Varies },
        Generic.OnKey("PTTL", 2, Reads | Fast | IgnoresValue, "Returns the remaining time to live in milliseconds.",
            _ => Show(ExpiryUnit.Milliseconds)) with { Tips = CommandTips.Varies },
        Generic.OnKey("EXPIRETIME", 2, Reads | Fast | IgnoresValue, "Returns the expiry as a Unix time in seconds.",
            _ => Show(ExpiryUnit.SecondsSince1970)),
        Generic.OnKey("PEXPIRETIME", 2, Reads | Fast | IgnoresValue, "Returns the expiry as a Unix time in milliseconds.",
            _ => Show(ExpiryUnit.MillisecondsSince1970)),
    ];

    /// <summary>Sets the key's expiry, or deletes the key if that time has passed. Replies whether it did.</summary>
    private static OnKey Expire(Arguments arguments, ExpiryUnit unit)
    {
        var condition = ExpireCondition.Parse(arguments.From(2));
        var expiry = new Expiry(unit, arguments.Integer(1));
        return (current, at) =>
        {
            if (!expiry.TryAt(at.Now, out var time)) return Decision.Only(CommandErrors.ExpireTime(arguments.Name));
            var hasPassed = time <= (expiry.IsRelative ? at.Now : at.ExpiryTime);
            var deletesAnyValue = hasPassed && condition == default;
            if (!current.Exists) return new Decision(deletesAnyValue ? Change.DeletionOf(current) : null, Reply.Zero);
            if (!condition.Allows(current.ExpiresAt, time)) return Decision.Only(Reply.Zero);
            return new Decision(hasPassed ? Change.Deletion : new Change.Expire(time), Reply.One);
        };
    }

    /// <summary>Also exempts a value that the same transaction or script has written from the default time to live.</summary>
    private static Decision Persist(KeyValue current, CommandContext at) => !current.Exists || current.IsPermanent
        ? Decision.Only(Reply.Zero)
        : new Decision(new Change.Expire(At: 0), current.ExpiresAt == 0 ? Reply.Zero : Reply.One);

    /// <summary>Replies with the key's expiry, -1 if it has none, or -2 if the key does not exist.</summary>
    private static OnKey Show(ExpiryUnit unit) => (current, at) => Decision.Only(
        new Reply.Integer(!current.Exists ? -2 : current.ExpiresAt == 0 ? -1 : InUnit(unit, current.ExpiresAt, at.Now)));

    /// <summary>A key can outlive its expiry on this node's clock, until a majority has reached it.</summary>
    private static long InUnit(ExpiryUnit unit, long expiresAt, long now) => unit switch
    {
        ExpiryUnit.Seconds => Rounded(Math.Max(0, expiresAt - now)),
        ExpiryUnit.Milliseconds => Math.Max(0, expiresAt - now),
        ExpiryUnit.SecondsSince1970 => Rounded(expiresAt),
        ExpiryUnit.MillisecondsSince1970 => expiresAt,
        _ => throw new UnreachableException(),
    };

    private static long Rounded(long milliseconds) => (long)(((ulong)milliseconds + 500) / 1000);
}
