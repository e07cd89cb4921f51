using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Changes;

/// <summary>The operations on a change feed. The numbers are sent to nodes.</summary>
internal enum FeedAction : byte
{
    /// <summary>The reply is a <see cref="FeedPage"/>.</summary>
    Read = 1,

    /// <summary>The reply is the text of a named reader's position, which is empty if it has none.</summary>
    Load = 2,

    /// <summary>
    /// Replaces a named reader's position, if it is still the previous one. An empty position removes the reader.
    /// </summary>
    Commit = 3,
}

/// <summary>A .NET client's operation on a change feed. A text that does not apply is empty.</summary>
internal sealed record FeedRequest(FeedAction Action)
{
    public const int MaxReaderBytes = 128;

    /// <summary>The longest <see cref="Wait"/>.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    public string Reader { get; init; } = "";

    public string Position { get; init; } = "";

    public string Previous { get; init; } = "";

    public FeedStart Start { get; init; }

    /// <summary>How long a read waits for an event.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static FeedRequest? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        reader.Require(reader.Count() == InvocationFormat.Feed);
        var request = new FeedRequest((FeedAction)reader.Count(byte.MaxValue))
        {
            Reader = Encoding.UTF8.GetString(reader.Bytes().Span),
            Position = Encoding.UTF8.GetString(reader.Bytes().Span),
            Previous = Encoding.UTF8.GetString(reader.Bytes().Span),
            Start = (FeedStart)reader.Count((long)FeedStart.Now),
            Wait = TimeSpan.FromMilliseconds(reader.Count((long)MaxWait.TotalMilliseconds)),
        };
        return reader.IsValid && Enum.IsDefined(request.Action) ? request : null;
    }

    /// <summary>Returns a sentence that says why a name is not that of a reader, or null if it is.</summary>
    public static string? ProblemOfReader(string name) =>
        Encoding.UTF8.GetByteCount(name) is 0 or > MaxReaderBytes ? $"A reader's name has 1 to {MaxReaderBytes} bytes." : null;

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Count(InvocationFormat.Feed);
        fields.Count((long)Action);
        fields.Bytes(Encoding.UTF8.GetBytes(Reader));
        fields.Bytes(Encoding.UTF8.GetBytes(Position));
        fields.Bytes(Encoding.UTF8.GetBytes(Previous));
        fields.Count((long)Start);
        fields.Count((long)Wait.TotalMilliseconds);
        return fields.Written;
    }
}
