using System.Buffers;
using System.Collections.Concurrent;
using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Node.Actors;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// The address of the <see cref="StorageActor"/> for the partitions of one shard. It collects their messages in order, and sends
/// those of a pass as one. Reads wait with the writes, because some must see them. Not thread-safe: only the shard may use it.
/// </summary>
internal sealed class StorageOutbox(IActorRef storage) : MinimalActorRef
{
    /// <summary>The limit on <see cref="SiblingSetCodec.MaxSize"/> in a group, and the size at which a group ends.</summary>
    public const int MaxStateBytes = 32 << 10;

    private readonly List<Envelope> _entries = [];
    private readonly List<CommitGroup.Member> _members = [];
    private readonly ConcurrentQueue<WriteBatch> _spare = new();
    private WriteBatch? _records;
    private long _generation;
    private bool _wantsLogged;

    public override ActorPath Path => storage.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)storage).Provider;

    /// <summary>Commits a small state and the records that change with it, as a member of a <see cref="CommitGroup"/>.</summary>
    public void Commit(
        in StorageProtocol.WriteTicket ticket, ReadOnlySpan<byte> key, SiblingSet state, StorageProtocol.DataWrite[] derived)
    {
        if (ticket.Generation != _generation || _records?.Bytes >= MaxStateBytes) EndGroup();
        var records = _records ??= _spare.TryDequeue(out var spare) ? spare : new WriteBatch();
        if (state.Encoded.Bytes is { IsEmpty: false } kept) records.Put(key, kept.Span);
        else
        {
            var buffer = ArrayPool<byte>.Shared.Rent(MaxStateBytes);
            records.Put(key, buffer.AsSpan(0, SiblingSetCodec.Write(buffer, state)));
            ArrayPool<byte>.Shared.Return(buffer);
        }
        foreach (var write in derived) write.AddTo(records);
        _members.Add(new CommitGroup.Member(ticket.ReplyTo, ticket.WriterId, ticket.Tag, records.Count, ticket.WantsLogged));
        _generation = ticket.Generation;
        _wantsLogged |= ticket.WantsLogged;
    }

    public void Flush()
    {
        EndGroup();
        if (_entries.Count == 0) return;
        if (_entries is [var only]) storage.Tell(only.Message, only.Sender);
        else storage.Tell(new MessageBatch([.. _entries]), ActorRefs.NoSender);
        _entries.Clear();
    }

    protected override void TellInternal(object message, IActorRef? sender)
    {
        EndGroup();
        _entries.Add(new Envelope(message, sender));
    }

    private void EndGroup()
    {
        if (_members.Count > 0)
        {
            var ticket = new StorageProtocol.WriteTicket(_members[0].Writer, WriterId: 0, _generation, Tag: 0, _wantsLogged);
            _entries.Add(new Envelope(new CommitGroup(ticket, [.. _members], _records!, _spare), ActorRefs.NoSender));
            _members.Clear();
        }
        (_records, _wantsLogged) = (null, false);
    }
}
