using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Strings;

namespace KvStore.Client.Typed;

/// <summary>The command of <see cref="IBucket{T}.IncrementAsync"/>, and the meaning of its reply. Pure.</summary>
internal static class TypedIncrement
{
    public static Invocation CommandOf<T>(Key key, long amount, IncrementOptions? options, BucketOptions<T> handle)
    {
        // The bounds of the type apply too, or a read could not return the result.
        var (lowest, highest) = RangeOf(handle);
        var minimum = Math.Max(lowest, options?.Minimum ?? lowest);
        var maximum = Math.Min(highest, options?.Maximum ?? highest);
        if (minimum > maximum)
            throw new ArgumentException("No value is between Minimum and Maximum. Nothing was sent.", nameof(options));
        if (options?.ExpiryIfNew <= TimeSpan.Zero)
            throw new ArgumentException("ExpiryIfNew must be above zero. Nothing was sent.", nameof(options));

        var life = options?.ExpiryIfNew ?? handle.TimeToLive;
        ReadOnlyMemory<byte>[] expiry = life is null ? [] : [.. TypedWrite.OptionFor(life), ObjectCalls.Word("ENX")];
        return ObjectCalls.Of(
            BoundedIncrement.CheckedName, key,
            [.. Option("BYINT", amount), .. Option("LBOUND", minimum), .. Option("UBOUND", maximum), .. expiry]);
    }

    public static IncrementOutcome OutcomeOf(Reply reply, long amount, IncrementOptions? options)
    {
        var items = ((Reply.List)reply).Items;
        var value = ObjectCalls.Number(items[0]);
        var added = ObjectCalls.Number(items[1]);

        // A refusal adds 0, as an amount of 0 does.
        var isOutOfBounds = value < options?.Minimum || value > options?.Maximum;
        return new IncrementOutcome(added == amount && !isOutOfBounds, value);
    }

    private static (long Lowest, long Highest) RangeOf<T>(BucketOptions<T> handle)
    {
        var type = Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T);
        if (handle.Serializer is null && type == typeof(long)) return (long.MinValue, long.MaxValue);
        if (handle.Serializer is null && type == typeof(int)) return (int.MinValue, int.MaxValue);
        throw new NotSupportedException(
            "An increment needs a Bucket<int> or Bucket<long> with the default serializer. Nothing was sent.");
    }

    private static ReadOnlyMemory<byte>[] Option(string name, long number) =>
        [ObjectCalls.Word(name), ArgumentParser.OfInteger(number)];
}
