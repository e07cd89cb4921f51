using KvStore.Redis.Commands.Expiries;
using KvStore.Redis.Commands.Numbers;

namespace KvStore.Redis.Commands.Strings;

/// <summary>
/// INCREX. It replies with the new value and the applied increment. A sum outside the bounds changes nothing, unless SATURATE
/// clamps it. Immutable.
/// </summary>
internal sealed class BoundedIncrement
{
    /// <summary>
    /// INCREX for the .NET client. Its ENX gives an expiry only to a new key, and it refuses to discard a sibling as
    /// <see cref="CheckedIncrement"/> does.
    /// </summary>
    public const string CheckedName = "KV.INCREX";

    private const string Crossed = "LBOUND can't be greater than UBOUND";

    private readonly long _amount = 1, _lower = long.MinValue, _upper = long.MaxValue;
    private readonly LongDouble _lowerFraction = LongDouble.Largest.Negated(), _upperFraction = LongDouble.Largest;
    private readonly LongDouble? _fraction;
    private readonly bool _saturates, _persists, _keepsExpiry, _isChecked;
    private readonly Expiry? _expiry;

    public BoundedIncrement(Arguments arguments)
    {
        _isChecked = arguments.Name == CheckedName;

        // The indexes of the numbers, or 0. The type of the bounds depends on an option that may follow them.
        var amount = 0;
        var lower = 0;
        var upper = 0;
        var time = 0;
        for (var i = 1; i < arguments.Count; i++)
        {
            var option = arguments.Option(i);
            if (option == "SATURATE" && !_saturates) _saturates = true;
            else if (option == "ENX" && !_keepsExpiry && !_persists) _keepsExpiry = true;
            else if (option == "PERSIST" && !_keepsExpiry && !_persists && time == 0) _persists = true;
            else if (++i == arguments.Count) throw RefusedException.Syntax();
            else if (option == "BYINT" && amount == 0) _amount = IntegerOf(arguments[amount = i], "Increment");
            else if (option == "BYFLOAT" && amount == 0) _fraction = FractionOf(arguments[amount = i], "Increment");
            else if (option == "LBOUND" && lower == 0) lower = i;
            else if (option == "UBOUND" && upper == 0) upper = i;
            else if (Expiry.UnitOf(option) is not null && !_persists && time == 0) time = i;
            else throw RefusedException.Syntax();
            if (_fraction is { IsInfinite: true }) throw new RefusedException("BYFLOAT increment cannot be Infinity");
        }
        if (_fraction is null)
        {
            if (lower > 0) _lower = IntegerOf(arguments[lower], "LBOUND");
            if (upper > 0) _upper = IntegerOf(arguments[upper], "UBOUND");
            if (_lower > _upper) throw new RefusedException(Crossed);
        }
        else
        {
            if (lower > 0) _lowerFraction = FractionOf(arguments[lower], "LBOUND");
            if (upper > 0) _upperFraction = FractionOf(arguments[upper], "UBOUND");
            if (_lowerFraction.IsAbove(_upperFraction)) throw new RefusedException(Crossed);
        }
        if (time > 0) _expiry = Expiry.Read(Expiry.UnitOf(arguments.Option(time - 1))!.Value, arguments[time], arguments.Name);
        else if (_keepsExpiry) throw new RefusedException("ENX flag requires an expiration");
    }

    public Decision Run(KeyValue current, CommandContext at)
    {
        if (_isChecked && current.HasHiddenValue) return Decision.Only(CheckedIncrement.HiddenValue);
        var expiresAt = _persists ? 0 : current.ExpiresAt;
        if (_expiry is { } expiry && !expiry.TryAt(at.Now, out expiresAt))
            return Decision.Only(CommandErrors.ExpireTime("INCREX"));
        var hasExpiryToKeep = _isChecked ? current.Exists : current.ExpiresAt != 0;
        if (_keepsExpiry && hasExpiryToKeep) expiresAt = current.ExpiresAt;
        var (put, reply) = _fraction is { } fraction ? AddFraction(current, fraction, at.Work) : AddInteger(current);
        if (put is null) return Decision.Only(reply);
        return expiresAt != 0 && expiresAt <= at.ExpiryTime
            ? new Decision(Change.DeletionOf(current), reply)
            : new Decision(put with { ExpiresAt = expiresAt, IsPermanent = _persists || current.IsPermanent }, reply);
    }

    private static long IntegerOf(ReadOnlyMemory<byte> text, string what) => ArgumentParser.TryInteger(text, out var number)
        ? number
        : throw new RefusedException($"{what} is not an integer or out of range");

    private static LongDouble FractionOf(ReadOnlyMemory<byte> text, string what, WorkBudget? work = null) =>
        LongDouble.Read(text.Span, work ?? new WorkBudget()) ?? throw new RefusedException($"{what} is not a valid float");

    private static Reply.List Fractions(params byte[][] texts) =>
        new([.. texts.Select(text => new Reply.Marked(ReplyMark.Fraction, new Reply.Bytes(text)))]);

    private (Change.Put? Put, Reply Reply) AddInteger(KeyValue current)
    {
        var before = current.Exists ? IntegerOf(current.Bytes, "value") : 0;
        var sum = (Int128)before + _amount;
        var after = (long)Int128.Clamp(sum, _lower, _upper);
        if (after != sum && !_saturates) return (null, new Reply.List([new Reply.Integer(before), Reply.Zero]));
        var added = long.CreateSaturating((Int128)after - before);
        if ((Int128)before + added != after) throw new RefusedException("applied increment would overflow");
        return (
            new Change.Put(ArgumentParser.OfInteger(after)) { Added = added },
            new Reply.List([new Reply.Integer(after), new Reply.Integer(added)]));
    }

    private (Change.Put? Put, Reply Reply) AddFraction(KeyValue current, LongDouble amount, WorkBudget? work)
    {
        var before = current.Exists ? FractionOf(current.Bytes, "value", work) : default;
        if (before.IsInfinite) throw new RefusedException("value cannot be Infinity");
        work?.Spend(LongDouble.Largest.Exponent); // the bounds can have as many bits
        var sum = before.Plus(amount);
        var after = sum.IsAbove(_upperFraction) ? _upperFraction : _lowerFraction.IsAbove(sum) ? _lowerFraction : sum;
        if ((after != sum || sum.IsInfinite) && !_saturates) return (null, Fractions(before.ToText(), "0"u8.ToArray()));
        var added = after.Plus(before.Negated());
        if (after.IsInfinite || added.IsInfinite) throw new RefusedException("applied increment would be Infinity");
        var text = after.ToText();
        return (new Change.Put(text), Fractions(text, added.ToText()));
    }
}
