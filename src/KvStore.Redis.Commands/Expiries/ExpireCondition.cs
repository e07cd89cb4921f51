using System.Text;

namespace KvStore.Redis.Commands.Expiries;

/// <summary>The NX, XX, GT and LT options of EXPIRE, which decide whether the new expiry replaces the old one.</summary>
internal readonly record struct ExpireCondition(bool OnlyIfNone, bool OnlyIfSome, bool OnlyIfLater, bool OnlyIfEarlier)
{
    public static ExpireCondition Parse(IEnumerable<ReadOnlyMemory<byte>> options)
    {
        var condition = default(ExpireCondition);
        foreach (var option in options)
        {
            condition = ArgumentParser.Option(option) switch
            {
                "NX" => condition with { OnlyIfNone = true },
                "XX" => condition with { OnlyIfSome = true },
                "GT" => condition with { OnlyIfLater = true },
                "LT" => condition with { OnlyIfEarlier = true },
                _ => throw new RefusedException($"Unsupported option {TextOf(option)}"),
            };
        }
        if (condition.OnlyIfNone && (condition.OnlyIfSome || condition.OnlyIfLater || condition.OnlyIfEarlier))
            throw new RefusedException("NX and XX, GT or LT options at the same time are not compatible");
        return condition is { OnlyIfLater: true, OnlyIfEarlier: true }
            ? throw new RefusedException("GT and LT options at the same time are not compatible")
            : condition;
    }

    /// <summary>Returns an argument as redis-server quotes it at the end of an error.</summary>
    public static string TextOf(ReadOnlyMemory<byte> option) =>
        Encoding.UTF8.GetString(ArgumentParser.BeforeZero(option.Span)).TrimEnd('\r', '\n');

    /// <summary>Returns whether the condition holds. No expiry (0) counts as an infinitely late one.</summary>
    public bool Allows(long old, long at) =>
        !(OnlyIfNone && old != 0)
        && !(OnlyIfSome && old == 0)
        && !(OnlyIfLater && (old == 0 || at <= old))
        && !(OnlyIfEarlier && old != 0 && at >= old);
}
