using System.Buffers.Text;
using System.Globalization;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Journals;

namespace KvStore.Http.Journals;

/// <summary>The parameters of a request on a journal. An invalid one throws a <see cref="JournalException"/>.</summary>
/// <param name="given">Returns the text of a parameter, or null.</param>
internal sealed class JournalQuery(Func<string, string?> given)
{
    public const int MaxLimit = 1000;

    public string Bucket => given("bucket") ?? "journal";

    public Key? Id => Name("id");

    public Key RequiredId => Id ?? throw JournalException.Wrong("'id' must name a persistence id.");

    public Key? Tag => Name("tag");

    public byte[] Prefix => given("prefix") is null or "" ? [] : Name("prefix")!.Value.Span.ToArray();

    public int Limit => (int)(Number("limit", 1, MaxLimit) ?? 100);

    /// <summary>An exclusive sequence number or offset.</summary>
    public long? After => Number("after", 0, long.MaxValue - 1);

    public int? Last => (int?)Number("last", 0, 100_000);

    public int MaxBytes => (int)(Number("max_bytes", 0, int.MaxValue) ?? int.MaxValue);

    public bool Waits => bool.TryParse(given("wait") ?? "false", out var waits)
        ? waits
        : throw JournalException.Wrong("'wait' must be true or false.");

    /// <summary>Returns the position in a list of names; empty at its beginning.</summary>
    public byte[] Cursor(int maxBytes) =>
        (given("after") ?? "") is var text && Base64Url.IsValid(text, out var bytes) && bytes <= maxBytes
            ? Base64Url.DecodeFromChars(text)
            : throw JournalException.Wrong("'after' must be the 'next' of the previous page.");

    private Key? Name(string name) => given(name) is not { } text ? null
        : Encoding.UTF8.GetByteCount(text) is > 0 and <= JournalKeys.MaxNameBytes ? Key.Of(text)
        : throw JournalException.Wrong($"'{name}' must have 1 to {JournalKeys.MaxNameBytes} bytes in UTF-8.");

    private long? Number(string name, long min, long max) => given(name) is not { Length: > 0 } text ? null
        : long.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max ? number
        : throw JournalException.Wrong($"'{name}' must be a number from {min} to {max}.");
}
