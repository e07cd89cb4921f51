using KvStore.Core.Identity;
using KvStore.Redis.Commands.Dumps;

namespace KvStore.Transfer.Formats;

/// <summary>Collects the errors found in an input file, and notes on how it was interpreted.</summary>
/// <param name="skip">Receives each rejected key, which then is not an error. If null, a rejected key fails the file.</param>
internal sealed class ReadDiagnostics(Action<string>? skip = null)
{
    /// <summary>The number of errors after which reading stops.</summary>
    public const int Most = 20;

    private const int ShownCharacters = 60;

    private readonly List<string> _mistakes = [];
    private readonly List<string> _notes = [];

    public IReadOnlyList<string> Mistakes => _mistakes;

    public IReadOnlyList<string> Notes => _notes;

    public bool IsFull => _mistakes.Count >= Most;

    /// <summary>The unit of positions in the file, such as "line" or "byte".</summary>
    public string Unit { get; set; } = "line";

    /// <summary>The number of keys that cannot be stored.</summary>
    public long Refused { get; private set; }

    public bool SkipsRefused => skip is not null;

    public bool HasRefusals => Refused > 0;

    public static string NameOf(BucketName bucket, ReadOnlySpan<byte> key) => $"key {KeyNames.Quote(key)} in {bucket}";

    /// <summary>Quotes input text for a message, truncating it and replacing control characters.</summary>
    public static string Quote(string text) =>
        $"'{string.Concat(text.Take(ShownCharacters).Select(c => char.IsControl(c) ? '?' : c))}"
        + (text.Length > ShownCharacters ? "...'" : "'");

    public void Mistake(long line, string what) => _mistakes.Add($"{Unit} {line}: {what}");

    /// <summary>Reports a mistake that belongs to no line.</summary>
    public void Mistake(string what) => _mistakes.Add(what);

    /// <summary>Reports a key that is well-formed but cannot be stored.</summary>
    public void Refuse(long line, string why, string? key = null)
    {
        Refused++;
        (skip ?? _mistakes.Add)($"{Unit} {line}{(key is null ? "" : $", {key}")}: {why}");
    }

    public void Note(string what)
    {
        if (_notes.Count < Most && !_notes.Contains(what)) _notes.Add(what);
    }
}

/// <summary>Thrown for an invalid row. The message is a sentence, to which the caller adds the position.</summary>
internal sealed class BadRowException(string message) : Exception(message)
{
    /// <summary>Whether the row is well-formed, and only its key cannot be stored.</summary>
    public bool IsRefusal { get; init; }

    /// <summary>Whether the row may have swallowed later ones, as an open quote does, so that it cannot be skipped.</summary>
    public bool ConcernsFile { get; init; }

    /// <summary>For an error that prevents reading any row, its line.</summary>
    public int Line { get; init; } = 1;
}
