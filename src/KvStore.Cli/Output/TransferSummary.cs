using KvStore.Http.Contracts.Membership;

namespace KvStore.Cli.Output;

/// <summary>The bytes, the rate and the remaining time of a ring change, from the answers of some of its nodes.</summary>
/// <param name="Bytes">The bytes of the images that have been transferred.</param>
/// <param name="Rate">The recent bytes per second.</param>
/// <param name="RemainingSeconds">Null if no node has an estimate.</param>
internal readonly record struct TransferSummary(long Bytes, long Rate, long? RemainingSeconds)
{
    private const int Minute = 60, Hour = 60 * Minute;

    /// <param name="answers">Answers to <c>/v1/ring/transfers</c>.</param>
    public static TransferSummary Of(IReadOnlyList<TransfersResponse> answers)
    {
        // A node counts only its own images as partial progress, so the busiest one knows most.
        var remaining = answers.OrderByDescending(answer => answer.ReceivedBytes + answer.SentBytes)
            .Select(answer => answer.RemainingSeconds).FirstOrDefault(seconds => seconds is not null);

        // Both ends count each byte, but only some of the nodes may have been asked.
        var received = answers.Sum(answer => answer.ReceivedBytes);
        var sent = answers.Sum(answer => answer.SentBytes);
        return received >= sent
            ? new TransferSummary(received, answers.Sum(answer => answer.ReceivedBytesPerSecond), remaining)
            : new TransferSummary(sent, answers.Sum(answer => answer.SentBytesPerSecond), remaining);
    }

    /// <summary>Returns the progress of one element of an answer's <c>images</c>.</summary>
    public static string BytesOf(TransfersResponse.Image image) =>
        image.TotalBytes > 0 ? $"{ByteSize.Text(image.Bytes)} of {ByteSize.Text(image.TotalBytes)}" : "being prepared";

    /// <summary>Returns what is known, to be appended to a line. Small partitions move without an image or its bytes.</summary>
    public string Suffix()
    {
        var bytes = Bytes > 0 ? $"; {ByteSize.Text(Bytes)} at {ByteSize.Text(Rate)}/s" : "";
        return RemainingSeconds is long seconds and > 0 ? $"{bytes}; about {TimeOf(seconds)} left" : bytes;
    }

    private static string TimeOf(long seconds) => seconds switch
    {
        < 2 * Minute => $"{seconds} s",
        < 2 * Hour => $"{(seconds + (Minute / 2)) / Minute} min",
        _ => $"{(seconds + (Hour / 2)) / Hour} h",
    };
}
