using System.Buffers;
using System.Collections.Concurrent;
using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// Collects the messages of one shard's partitions for the <see cref="StorageActor"/> in order, and sends those of a pass as one.
/// Reads that must see the writes go with them, and the others go to the <see cref="DiskReaders"/>. Not thread-safe: only the
/// shard may use it.
/// <para>Invariant: a commit that is begun and not ended leaves no record.</para>
/// </summary>
internal sealed class StorageOutbox(IActorRef storage, NodeDisk? disk = null)
{
    /// <summary>The limit on <see cref="SiblingSetCodec.MaxSize"/> in a group, and the size at which a group ends.</summary>
    public const int MaxStateBytes = 32 << 10;

    /// <summary>A larger commit is not worth a second copy, and the storage actor encodes it.</summary>
    public const int MaxCommitBytes = 512 << 10;

    private readonly List<(PartitionId Partition, object Read)> _reads = [];
    private readonly List<StorageProtocol.Load> _loads = [];
    private readonly List<Envelope> _entries = [];
    private readonly List<CommitGroup.Member> _members = [];
    private readonly ConcurrentQueue<WriteBatch> _spare = new();
    private WriteBatch? _records;
    private long _generation;
    private (int Count, int Bytes) _ended;
    private bool _wantsLogged, _synced, _hasChanges;

    /// <summary>Commits a small state and the records that change with it, as a member of a <see cref="CommitGroup"/>.</summary>
    public void Commit(
        in StorageProtocol.WriteTicket ticket, ReadOnlySpan<byte> key, SiblingSet state, StorageProtocol.DataWrite[] derived,
        ListedChange[]? changes = null)
    {
        var records = Begin(ticket.Generation);
        if (state.Encoded.Bytes is { IsEmpty: false } kept) records.Put(key, kept.Span);
        else
        {
            var buffer = ArrayPool<byte>.Shared.Rent(MaxStateBytes);
            records.Put(key, buffer.AsSpan(0, SiblingSetCodec.Write(buffer, state)));
            ArrayPool<byte>.Shared.Return(buffer);
        }
        foreach (var write in derived) write.AddTo(records);
        End(ticket, synced: false, changes);
    }

    /// <summary>Begins a member of a group. The caller adds at least one record, and then calls <see cref="End"/>.</summary>
    public WriteBatch Begin(long generation)
    {
        if (generation != _generation || _ended.Bytes >= MaxStateBytes) EndGroup();
        _generation = generation;
        _records ??= _spare.TryDequeue(out var spare) ? spare : new WriteBatch();
        _records.Truncate(_ended.Count, _ended.Bytes);
        return _records;
    }

    public void End(in StorageProtocol.WriteTicket ticket, bool synced, ListedChange[]? changes = null)
    {
        _members.Add(new CommitGroup.Member(ticket.ReplyTo, ticket.WriterId, ticket.Tag, _records!.Count, ticket.WantsLogged)
        {
            Changes = changes,
        });
        _hasChanges |= changes is not null;
        _ended = (_records.Count, _records.Bytes);
        _wantsLogged |= ticket.WantsLogged;
        _synced |= synced;
    }

    public void Flush()
    {
        EndGroup();
        for (var i = 0; i < _reads.Count; i++) disk!.Readers!.Start(_reads[i].Partition, _reads[i].Read);
        _reads.Clear();
        if (_loads.Count > 0) disk!.Readers!.Start(_loads);
        _loads.Clear();
        if (_entries.Count == 0) return;
        if (_entries is [var only]) storage.Tell(only.Message, only.Sender);
        else storage.Tell(new MessageBatch([.. _entries]), ActorRefs.NoSender);
        _entries.Clear();
    }

    /// <summary>Adds a request, which names the recipient of its reply.</summary>
    public void Add(object message)
    {
        if (message is StorageProtocol.Commit commit && JoinsGroup(commit))
        {
            var records = Begin(commit.Ticket.Generation);
            for (var i = 0; i < commit.Writes.Count; i++) commit.Writes[i].AddTo(records);
            End(commit.Ticket, commit.Synced, commit.Changes);
        }
        else if (disk?.Readers is not null && message is StorageProtocol.Load load) _loads.Add(load);
        else if (disk?.Readers is not null && DiskReaders.PartitionOf(message) is { } partition) _reads.Add((partition, message));
        else
        {
            EndGroup();
            _entries.Add(new Envelope(message, ActorRefs.NoSender));
        }
    }

    /// <summary>A single shard gains nothing from encoding a list of writes. Only a lone commit can be refused.</summary>
    private bool JoinsGroup(StorageProtocol.Commit commit) =>
        disk is { HasShards: true } && commit.Writes.Count > 0 && (!disk.IsFull || commit.FitsFullDisk)
        && commit.Writes.Sum(static write => (long)write.Key.Length + (write.Value?.Length ?? 0)) <= MaxCommitBytes;

    private void EndGroup()
    {
        if (_members.Count > 0)
        {
            var ticket = new StorageProtocol.WriteTicket(_members[0].Writer, WriterId: 0, _generation, Tag: 0, _wantsLogged);
            _records!.Truncate(_ended.Count, _ended.Bytes);
            var group = new CommitGroup(ticket, [.. _members], _records, _spare) { Synced = _synced, HasChanges = _hasChanges };
            _entries.Add(new Envelope(group, ActorRefs.NoSender));
            _members.Clear();
        }
        _records = null;
        _ended = (0, 0);
        _wantsLogged = false;
        _synced = false;
        _hasChanges = false;
    }
}
