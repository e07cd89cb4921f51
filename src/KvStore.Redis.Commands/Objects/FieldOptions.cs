using KvStore.Core.Objects;
using KvStore.Redis.Commands.Expiries;

namespace KvStore.Redis.Commands.Objects;

/// <summary>The arguments of HSETEX or HGETEX, in any order, at the time of one run. Immutable.</summary>
internal sealed class FieldOptions
{
    public FieldOptions(Arguments arguments, CommandContext at)
    {
        var hasValues = arguments.Name == "HSETEX";
        var withoutTime = hasValues ? "KEEPTTL" : "PERSIST";
        for (var i = 1; i < arguments.Count; i++)
        {
            var option = arguments.Option(i);
            if (option == "FIELDS")
            {
                if (Fields.Length > 0) throw new RefusedException("FIELDS keyword specified multiple times");
                Fields = FieldsAt(arguments, i + 1, hasValues ? 2 : 1);
                i += 1 + Fields.Length;
            }
            else if (hasValues && option is "FNX" or "FXX")
            {
                if (MustExist is not null) throw new RefusedException("Only one of FXX or FNX arguments can be specified");
                MustExist = option == "FXX";
            }
            else if (option != withoutTime && Expiry.UnitOf(option) is null)
                throw new RefusedException($"unknown argument: {ExpireCondition.TextOf(arguments[i])}");
            else if (ExpiryOption is not null)
                throw new RefusedException($"Only one of EX, PX, EXAT, PXAT or {withoutTime} arguments can be specified");
            else
            {
                ExpiryOption = option;
                if (Expiry.UnitOf(option) is { } unit) (ExpiresAt, IsPast) = TimeAt(arguments, ++i, unit, at);
            }
        }
        if (Fields.Length == 0) throw new RefusedException("missing FIELDS argument");
    }

    /// <summary>The names, which alternate with their values in HSETEX.</summary>
    public ReadOnlyMemory<byte>[] Fields { get; } = [];

    /// <summary>True for FXX, and false for FNX.</summary>
    public bool? MustExist { get; }

    /// <summary>The keyword that concerns the expiry, if there is one.</summary>
    public string? ExpiryOption { get; }

    /// <summary>The given expiry in Unix milliseconds, or 0.</summary>
    public long ExpiresAt { get; }

    /// <summary>Whether the given expiry removes the fields at once.</summary>
    public bool IsPast { get; }

    /// <summary>
    /// Returns whether HSETEX depends on the fields, or may remove them. An absolute time may have passed when the command runs.
    /// The arguments may be invalid: only a run checks them.
    /// </summary>
    public static bool NeedsMajority(Arguments arguments)
    {
        for (var i = 1; i < arguments.Count; i++)
        {
            var option = arguments.Option(i);
            if (option is "FNX" or "FXX" or "KEEPTTL" or "EXAT" or "PXAT") return true;
            if (i + 1 == arguments.Count || !ArgumentParser.TryInteger(arguments[i + 1], out var number)) continue;
            if (option is "EX" or "PX" && number == 0) return true;
            // A field or a value may look like an option.
            if (option == "FIELDS") i += 1 + 2 * (int)Math.Clamp(number, 0, arguments.Count);
        }
        return false;
    }

    private static ReadOnlyMemory<byte>[] FieldsAt(Arguments arguments, int index, int width)
    {
        if (index == arguments.Count) throw arguments.WrongNumber();
        if (!ArgumentParser.TryInteger(arguments[index], out var count) || count is < 1 or > int.MaxValue)
            throw new RefusedException("invalid number of fields");
        if (count * width >= arguments.Count - index) throw new RefusedException("wrong number of arguments");
        return [.. arguments.From(index + 1).Take((int)count * width)];
    }

    private static (long At, bool IsPast) TimeAt(Arguments arguments, int index, ExpiryUnit unit, CommandContext at)
    {
        if (index == arguments.Count) throw new RefusedException("missing expire time");
        var given = arguments.Integer(index);
        if (given < 0) throw new RefusedException("invalid expire time, must be >= 0");
        return new Expiry(unit, given).TryAt(at.Now, out var time) && time <= Member.MaxExpiry
            ? (time, given == 0 || time <= at.ExpiryTime)
            : throw new RefusedException(CommandErrors.ExpireTime(arguments.Name));
    }
}
