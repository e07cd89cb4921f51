namespace KvStore.Client.Requests;

/// <summary>The problem of a call to which no node has replied. Pure.</summary>
internal static class NoReply
{
    /// <summary>The sentence for a call whose client knows no cause.</summary>
    public const string Text = "No node answered in time.";

    /// <summary>Returns the result with the cause in place of <see cref="Text"/>, and otherwise unchanged.</summary>
    public static object Because(string cause, object result) => result switch
    {
        ReadResult read => read with { Problem = Explain(cause, read.Problem) },
        WriteResult write => write with { Problem = Explain(cause, write.Problem) },
        StrongResult strong => strong with { Problem = Explain(cause, strong.Problem) },
        CommandOutcome command => command with { Problem = Explain(cause, command.Problem) },
        ListResult list => list with { Problem = Explain(cause, list.Problem) },
        BucketResult bucket => bucket with { Problem = $"{cause} {bucket.Problem}" },
        _ => result,
    };

    private static string Explain(string cause, string problem) => problem.Replace(Text, cause, StringComparison.Ordinal);
}
