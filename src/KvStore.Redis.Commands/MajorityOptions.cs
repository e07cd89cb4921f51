namespace KvStore.Redis.Commands;

/// <summary>The options with which an <see cref="CommandFlags.Available"/> command needs the majority. Immutable.</summary>
/// <param name="Text">The options as the manual lists them.</param>
/// <param name="AreIn">Tests arguments that the command's parser has accepted.</param>
internal sealed record MajorityOptions(string Text, Func<Arguments, bool> AreIn)
{
    /// <summary>Returns keywords that may be anywhere from an index on, where no argument is arbitrary text.</summary>
    public static MajorityOptions From(int first, params string[] keywords) => new(
        string.Join(", ", keywords), arguments => arguments.From(first).Select(ArgumentParser.Option).Any(keywords.Contains));
}
