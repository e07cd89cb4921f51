using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;

namespace KvStore.Wire.Formats;

/// <summary>Encodes remembered command replies. These are trailing fields.</summary>
internal static class ReplyFields
{
    /// <summary>The minimum size in bytes: a session, a sequence number and a length.</summary>
    private const int SmallestAnswer = 3;

    public static void LaterReplies(this WireWriter writer, ImmutableArray<CachedReply> answers) =>
        writer.List(answers, static (target, known) =>
        {
            target.Request(known.Request);
            target.Bytes(known.Answer.Span);
        });

    public static ImmutableArray<CachedReply> LaterReplies(this ref WireReader reader) => reader.HasMore
        ? reader.List(TermlessBatchScheduler.MaxBatchCommands, SmallestAnswer, static (ref WireReader source) => source.Answer())
        : [];

    private static CachedReply Answer(this ref WireReader reader) =>
        new(reader.Request(), reader.Bytes(ReplyCache.MaxSequenceBytes));

    public static void LaterRequests(this WireWriter writer, ImmutableArray<RequestId> requests) =>
        writer.List(requests, static (target, request) => target.Request(request));

    public static ImmutableArray<RequestId> LaterRequests(this ref WireReader reader) =>
        reader.HasMore
            ? reader.List(
                TermlessBatchScheduler.MaxBatchCommands, itemSize: 2, static (ref WireReader source) => source.Request())
            : [];
}
