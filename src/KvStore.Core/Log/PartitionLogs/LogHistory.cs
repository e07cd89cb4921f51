using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Paxos;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Identifies the chosen batches up to a slot, so that members notice when a reverted disk has forked their log. It is the
/// default until the first batch of cluster version 5.
/// </summary>
/// <param name="Hash">The hash of the last batch, which contains that of the one before.</param>
/// <param name="Authors">The processes that made the latest batches, each with its first slot, newest first. Unlike the hash,
/// they can be compared between members at different slots.</param>
internal readonly record struct LogHistory(ulong Hash, ReadOnlyMemory<byte> Authors)
{
    private const int MaxAuthors = 8;

    public bool IsNone => Authors.IsEmpty;

    /// <summary>At least the encoded size.</summary>
    public int MaxBytes => 12 + Authors.Length;

    public static LogHistory Read(ref FieldReader reader) => new(reader.Number(), reader.Bytes());

    public void Write(FieldBuffer fields)
    {
        fields.Number(Hash);
        fields.Bytes(Authors.Span);
    }

    /// <summary>Returns the <see cref="LogBatch.Origin"/> of the batch that a leader makes for the next slot.</summary>
    public LogHistory ContinuedBy(Ballot leader, ulong slot)
    {
        var author = Mix64.Finish(Mix64.Fold(Mix64.Fold(leader.Node.High, leader.Node.Low), leader.Start)) >> 36;
        if (AuthorOf(slot) == author) return this;
        var fields = new FieldBuffer(Authors.Length + 20);
        fields.Number(slot);
        fields.Number(author);
        var earlier = new FieldReader(Authors);
        for (var i = 2; i < 2 * MaxAuthors && !earlier.IsDone; i++) fields.Number(earlier.Number());
        return this with { Authors = fields.Written };
    }

    /// <summary>Returns the history that ends with the batch. It does not keep the batch's memory alive.</summary>
    public LogHistory After(LogBatch batch) => new(
        batch.Hash(), batch.Origin.Authors.Span.SequenceEqual(Authors.Span) ? Authors : batch.Origin.Authors.ToArray());

    /// <summary>Whether both know the author of a slot that both have reached, and name different ones.</summary>
    public bool DiffersAt(ulong slot, LogHistory other) =>
        AuthorOf(slot) is { } own && other.AuthorOf(slot) is { } theirs && own != theirs;

    private ulong? AuthorOf(ulong slot)
    {
        var reader = new FieldReader(Authors);
        while (reader.IsValid && !reader.IsDone)
        {
            var first = reader.Number();
            var author = reader.Number();
            if (first <= slot) return author;
        }
        return null;
    }
}
