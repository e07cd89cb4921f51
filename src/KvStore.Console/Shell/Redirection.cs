namespace Petabridge.Cmd.Shell;

/// <summary>A typed line, split into the command and the optional file for its output (<c>command &gt; file</c>). Pure.</summary>
internal sealed record Redirection(string Command, string? File)
{
    /// <summary>Parses a line. Returns null unless exactly one file name follows '&gt;'.</summary>
    public static Redirection? Of(string line)
    {
        var at = FirstBare(line);
        if (at < 0) return new Redirection(line, null);
        return TypedLine.Split(line[(at + 1)..]) is [{ Length: > 0 } file] && !file.Contains('>', StringComparison.Ordinal)
            ? new Redirection(line[..at], file)
            : null;
    }

    /// <summary>Returns the index of the first '&gt;' that is neither quoted nor escaped, or -1.</summary>
    private static int FirstBare(string line)
    {
        var isQuoted = false;
        for (var i = 0; i < line.Length; i++)
        {
            if (line[i] == '\\') i++;
            else if (line[i] == '"') isQuoted = !isQuoted;
            else if (line[i] == '>' && !isQuoted) return i;
        }
        return -1;
    }
}
