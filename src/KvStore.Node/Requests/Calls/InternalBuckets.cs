using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>Clients may read the buckets whose names begin with <c>kv.</c>, but only the store writes them.</summary>
internal static class InternalBuckets
{
    public static string Refusal(BucketName name) =>
        $"Bucket '{name}' is reserved for the store, and clients can only read it. Nothing was changed. Use another bucket.";

    /// <summary>False for a restore batch, and for a command that cannot be parsed.</summary>
    public static bool OnlyReads(ClientProtocol.RunCommand request) =>
        ReceivedCommand.TryRead(request, TimeSpan.Zero, out var sent, out _) && OnlyReads(sent.Command);

    public static bool OnlyReads(ParsedCommand command) => command is ScatterCommand spread
        ? spread.Parts.All(part => CommandTable.TryParse(part, out var one, out _) && one.IsRead)
        : command.IsRead;
}
