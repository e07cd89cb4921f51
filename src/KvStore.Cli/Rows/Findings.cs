namespace KvStore.Cli.Rows;

/// <summary>What a reading of a file has to tell: its mistakes, and how it was understood.</summary>
internal sealed class Findings
{
    /// <summary>After so many mistakes the rest is not read.</summary>
    public const int Most = 20;

    private const int ShownCharacters = 60;

    private readonly List<string> _mistakes = [];
    private readonly List<string> _notes = [];

    public IReadOnlyList<string> Mistakes => _mistakes;

    public IReadOnlyList<string> Notes => _notes;

    public bool IsFull => _mistakes.Count >= Most;

    /// <summary>Text of a file, for a message: short, and without what a terminal would act on.</summary>
    public static string Quote(string text) =>
        $"'{string.Concat(text.Take(ShownCharacters).Select(c => char.IsControl(c) ? '?' : c))}{(text.Length > ShownCharacters ? "..." : "")}'";

    public void Mistake(long line, string what) => _mistakes.Add($"line {line}: {what}");

    public void Note(string what)
    {
        if (_notes.Count < Most && !_notes.Contains(what)) _notes.Add(what);
    }
}

/// <summary>What is wrong with a row, in a sentence. Whoever catches it knows the line.</summary>
internal sealed class BadRowException(string message) : Exception(message);
