using System.Globalization;
using System.Text;
using KvStore.Core.Binary;

namespace KvStore.Redis.Commands.Strings;

/// <summary>The option IFEQ, IFNE, IFDEQ or IFDNE of SET and DELEX, with the value or digest that it compares.</summary>
internal sealed record ValueCondition(string Option, ReadOnlyMemory<byte> Operand)
{
    private const int DigestLength = 16;

    /// <summary>As in Redis, it is reported only if the key exists.</summary>
    public Reply.Error? Error => ComparesDigest && Operand.Length != DigestLength
        ? new Reply.Error("ERR", $"must be exactly {DigestLength} hexadecimal characters")
        : null;

    private bool ComparesDigest => Option is "IFDEQ" or "IFDNE";

    public static bool IsOption(string option) => option is "IFEQ" or "IFNE" or "IFDEQ" or "IFDNE";

    /// <summary>Returns the XXH3 hash in hexadecimal, which clients also compute themselves.</summary>
    public static byte[] DigestOf(ReadOnlySpan<byte> value) =>
        Encoding.ASCII.GetBytes(StableHash.Xxh3(value).ToString("x16", CultureInfo.InvariantCulture));

    /// <exception cref="RefusedException">The budget is exceeded.</exception>
    public bool Holds(KeyValue current, WorkBudget? work)
    {
        work?.Spend(0, current.Bytes.Length);
        var isEqual = current.Exists && (ComparesDigest
            ? Ascii.EqualsIgnoreCase(DigestOf(current.Bytes.Span), Operand.Span)
            : current.Bytes.Span.SequenceEqual(Operand.Span));
        return isEqual == (Option is "IFEQ" or "IFDEQ");
    }
}
