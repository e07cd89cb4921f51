using System.Diagnostics.CodeAnalysis;

namespace KvStore.Redis.Commands.Expiries;

/// <summary>An expiry as a client specifies it.</summary>
internal readonly record struct Expiry(ExpiryUnit Unit, long Number)
{
    private const long Second = 1000;

    private bool IsInSeconds => Unit is ExpiryUnit.Seconds or ExpiryUnit.SecondsSince1970;

    internal bool IsRelative => Unit is ExpiryUnit.Seconds or ExpiryUnit.Milliseconds;

    /// <summary>Returns the unit of EX, PX, EXAT or PXAT, or null for any other option.</summary>
    public static ExpiryUnit? UnitOf(string option) => option switch
    {
        "EX" => ExpiryUnit.Seconds,
        "PX" => ExpiryUnit.Milliseconds,
        "EXAT" => ExpiryUnit.SecondsSince1970,
        "PXAT" => ExpiryUnit.MillisecondsSince1970,
        _ => null,
    };

    /// <summary>Parses the argument of an expiry option, which must be positive, and converts it to Unix milliseconds.</summary>
    /// <param name="unit">The option's unit.</param>
    /// <param name="number">The option's argument.</param>
    /// <param name="command">The command's name, for error messages.</param>
    /// <param name="now">The time in Unix milliseconds.</param>
    /// <param name="at">The expiry.</param>
    /// <param name="wrong">The error, if parsing fails.</param>
    public static bool TryReadAt(
        ExpiryUnit unit, ReadOnlyMemory<byte> number, string command, long now, out long at,
        [NotNullWhen(false)] out Reply.Error? wrong)
    {
        at = 0;
        wrong = !ArgumentParser.TryInteger(number, out var value) ? CommandErrors.NotAnInteger
            : value > 0 && new Expiry(unit, value).TryAt(now, out at) ? null
            : CommandErrors.ExpireTime(command);
        return wrong is null;
    }

    /// <summary>Like <see cref="TryReadAt"/>, before the time is known. Throws a <see cref="RefusedException"/>.</summary>
    internal static Expiry Read(ExpiryUnit unit, ReadOnlyMemory<byte> number, string command) =>
        !ArgumentParser.TryInteger(number, out var value) ? throw new RefusedException(CommandErrors.NotAnInteger)
        : value > 0 && new Expiry(unit, value) is var expiry && expiry.TryAt(now: 0, out _) ? expiry
        : throw new RefusedException(CommandErrors.ExpireTime(command));

    /// <summary>Converts the expiry to Unix milliseconds. Returns false on overflow.</summary>
    public bool TryAt(long now, out long at)
    {
        at = 0;
        if (IsInSeconds && Number is > long.MaxValue / Second or < long.MinValue / Second) return false;
        at = IsInSeconds ? Number * Second : Number;
        if (!IsRelative) return true;
        if (at > long.MaxValue - now) return false;
        at += now;
        return true;
    }
}

/// <summary>The unit of an expiry.</summary>
internal enum ExpiryUnit
{
    Seconds = 0,
    Milliseconds = 1,
    SecondsSince1970 = 2,
    MillisecondsSince1970 = 3,
}
