using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text.Json;
using Akka.Actor;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node;
using Kind = KvStore.Hosting.Backups.BackupCall.Kind;

namespace KvStore.Hosting.Backups;

/// <summary>Reaches each member's <see cref="BackupSourceActor"/>. It serves only a follower. Thread-safe.</summary>
internal sealed class RemotingBackupSource(ActorSystem system, KvNode own) : ILogSource
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A checkpoint waits until the memtables are flushed, and a checksum reads a whole table.</summary>
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<NodeId, string> _held = [];

    public Task<IReadOnlyList<NodeId>> Members(CancellationToken cancelled) =>
        Task.FromResult<IReadOnlyList<NodeId>>([.. own.Ring.Members.Select(member => member.Id)]);

    public Task<IReadOnlyList<BucketCount>> Counts(NodeId asked, CancellationToken cancelled) =>
        Task.FromResult<IReadOnlyList<BucketCount>>([]);

    public Task DropReader(NodeId node, string reader, CancellationToken cancelled) =>
        throw new NotSupportedException("Single backups use the HTTP port.");

    public async Task<Checkpoint> TakeBase(NodeId node, string reader, LogUse use, CancellationToken cancelled)
    {
        var checkpoint = await Ask<Checkpoint>(new(node, Kind.TakeBase) { Name = reader }, cancelled);
        _held[node] = checkpoint.Id;
        return checkpoint;
    }

    public Task<string> ChecksumOf(Checkpoint checkpoint, string file, CancellationToken cancelled) =>
        Ask<string>(new(checkpoint.Node, Kind.Checksum) { Name = file }, cancelled);

    public async Task Read(Checkpoint checkpoint, string file, long offset, Memory<byte> piece, CancellationToken cancelled) =>
        (await Send(new(checkpoint.Node, Kind.ReadFile) { Name = file, Offset = offset, Length = piece.Length }, cancelled))
            .CopyTo(piece);

    public Task DropCheckpoints()
    {
        foreach (var node in _held.Keys)
        {
            Find(node)?.Tell(Encode(new(node, Kind.DropCheckpoint)), ActorRefs.NoSender);
            _held.TryRemove(node, out _);
        }
        return Task.CompletedTask;
    }

    public Task<CutMark> Position(NodeId node, CancellationToken cancelled) => Ask<CutMark>(new(node, Kind.Position), cancelled);

    public Task<LogSeal> Seal(NodeId node, long stamp, CancellationToken cancelled) =>
        Ask<LogSeal>(new(node, Kind.Seal) { Stamp = stamp }, cancelled);

    public async Task<LogPiece?> ReadLog(
        NodeId node, string reader, ulong after, long imageOffset, ulong through, CancellationToken cancelled)
    {
        BackupCall call = new(node, Kind.ReadLog) { Name = reader, After = after, ImageOffset = imageOffset, Through = through };
        var bytes = await Send(call, cancelled);
        return bytes.IsEmpty ? null : new LogPiece(BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span), bytes[sizeof(ulong)..]);
    }

    public Task Release(NodeId node, string reader, ulong through, RestorableInterval? restorable, CancellationToken cancelled) =>
        Send(new(node, Kind.Release) { Name = reader, Through = through, Restorable = restorable }, cancelled);

    private byte[] Encode(BackupCall call) => JsonSerializer.SerializeToUtf8Bytes(
        call with { Checkpoint = _held.GetValueOrDefault(call.Node, "") }, BackupJson.Options);

    private ActorSelection? Find(NodeId node)
    {
        if (!own.IsReachable(node) || own.Ring.Member(node) is not { } member) return null;
        var protocol = ((ExtendedActorSystem)system).Provider.DefaultAddress.Protocol;
        var host = node == own.Settings.Id ? "" : $"{protocol}://{system.Name}@{member.Address}";
        return system.ActorSelection($"{host}/user/{BackupSourceActor.Name}");
    }

    private async Task<T> Ask<T>(BackupCall call, CancellationToken cancelled) =>
        JsonSerializer.Deserialize<T>((await Send(call, cancelled)).Span, BackupJson.Options)!;

    private async Task<ReadOnlyMemory<byte>> Send(BackupCall call, CancellationToken cancelled)
    {
        var actor = Find(call.Node) ?? throw new NodeUnavailableException("It is unreachable.");
        using var whole = new MemoryStream();
        try
        {
            while (true)
            {
                var timeout = call.What is Kind.TakeBase or Kind.Checksum ? DiskTimeout : RequestTimeout;
                var reply = await actor.Ask<object>(Encode(call), timeout, cancelled);
                if (reply is not byte[] frame) throw new NodeUnavailableException($"{reply}");
                await whole.WriteAsync(frame, cancelled);
                if (frame.Length < BackupCall.FrameBytes) return whole.GetBuffer().AsMemory(0, (int)whole.Length);
                call = call with { What = Kind.NextFrame, Offset = whole.Length };
            }
        }
        catch (AskTimeoutException)
        {
            throw new NodeUnavailableException("It does not answer in time.");
        }
    }
}
