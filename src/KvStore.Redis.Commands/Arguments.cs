using KvStore.Redis.Commands.Numbers;

namespace KvStore.Redis.Commands;

/// <summary>
/// A command's arguments, indexed from 0. A missing or invalid argument throws a <see cref="RefusedException"/>.
/// </summary>
internal readonly struct Arguments(Invocation invocation)
{
    public string Name => invocation.Name;

    public IReadOnlyList<ReadOnlyMemory<byte>> All => invocation.Arguments;

    public int Count => invocation.Arguments.Count;

    public ReadOnlyMemory<byte> this[int index] => index < Count ? invocation.Arguments[index] : throw RefusedException.Syntax();

    public IEnumerable<ReadOnlyMemory<byte>> From(int index) => invocation.Arguments.Skip(index);

    public string Option(int index) => ArgumentParser.Option(this[index]);

    /// <summary>Returns true for the first keyword and false for the second. Anything else is a syntax error.</summary>
    public bool Either(int index, string yes, string no) =>
        Option(index) is var keyword && (keyword == yes || keyword == no) ? keyword == yes : throw RefusedException.Syntax();

    public long Integer(int index) =>
        ArgumentParser.TryInteger(this[index], out var value) ? value : throw new RefusedException(CommandErrors.NotAnInteger);

    public long AtLeast(int index, long least, string otherwise) =>
        ArgumentParser.TryInteger(this[index], out var value) && value >= least ? value : throw new RefusedException(otherwise);

    /// <summary>Parses an integer that can be negated without overflow.</summary>
    public long Signed(int index)
    {
        var value = Integer(index);
        if (value > long.MinValue) return value;
        throw new RefusedException("value is out of range, value must between -9223372036854775807 and 9223372036854775807");
    }

    /// <summary>Parses the optional pop count that follows the key.</summary>
    public long? PopCount() => Count switch
    {
        1 => null,
        2 => AtLeast(1, 0, "value is out of range, must be positive"),
        _ => throw RefusedException.Syntax(),
    };

    public double Fraction(int index, string otherwise = DoubleText.NotOne) =>
        DoubleText.Read(this[index].Span) ?? throw new RefusedException(otherwise);

    public RefusedException WrongNumber() => new(CommandErrors.WrongNumber(Name));
}
