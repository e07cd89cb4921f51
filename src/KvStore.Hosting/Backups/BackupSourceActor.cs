using System.Buffers.Binary;
using System.Text.Json;
using Akka.Actor;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Storage.Vfs;

namespace KvStore.Hosting.Backups;

/// <summary>
/// Serves a node's checkpoints and log to the follower of an embedded cluster, over remoting. A reply is a string that describes
/// a failure, or bytes in frames, of which the last is not full. The follower requests each frame, so that a backup never queues
/// ahead of the application's messages.
/// </summary>
internal sealed class BackupSourceActor : ReceiveActor
{
    public const string Name = "kv-backup";

    /// <summary>The limit of concurrent calls, and of the replies that are kept for their remaining frames.</summary>
    private const int MaxCalls = 8;

    private readonly List<Answered> _unsent = [];
    private int _atWork;

    public BackupSourceActor(NodeId node, NodeCheckpoints checkpoints)
    {
        Receive<byte[]>(bytes =>
        {
            var call = JsonSerializer.Deserialize<BackupCall>(bytes, BackupJson.Options)!;
            if (call.Node != node) Sender.Tell("Another node answers at its address.");
            else if (call.What == BackupCall.Kind.NextFrame) SendFrame(call.Id, (int)call.Offset);
            else if (_atWork >= MaxCalls) Sender.Tell("Its disk is busy with earlier requests.");
            else
            {
                _atWork++;
                Task.Run(() => new Answered(call, Answer(call, checkpoints))).PipeTo(Self, Sender);
            }
        });
        Receive<Answered>(answered =>
        {
            _atWork--;
            if (answered.Call.What == BackupCall.Kind.DropCheckpoint) return;
            if (_unsent.Count == MaxCalls) _unsent.RemoveAt(0);
            _unsent.Add(answered);
            SendFrame(answered.Call.Id, 0);
        });
        Receive<Status.Failure>(failure =>
        {
            _atWork--;
            Sender.Tell(failure.Cause.GetBaseException().Message);
        });
    }

    private static byte[] Answer(BackupCall call, NodeCheckpoints node)
    {
        // Each round renews the checkpoint of a node whose turn to be copied has not come.
        node.Renew(call.Checkpoint);
        switch (call.What)
        {
            case BackupCall.Kind.TakeBase: return Json(node.Take(call.Name, onlyForHints: false, LogUse.Follow));
            case BackupCall.Kind.Checksum: return Json(Checksum.Of(RealFileSystem.Instance, PathOf(call, node)));
            case BackupCall.Kind.ReadFile: return ReadFile(PathOf(call, node), call);
            case BackupCall.Kind.Position: return Json(node.Log.Position());
            case BackupCall.Kind.Seal: return Json(node.Log.Seal(call.Stamp));
            case BackupCall.Kind.ReadLog:
                return Encode(node.Log.Read(call.Name, call.After, call.Through, LogCopier.ChunkBytes, call.ImageOffset));
            case BackupCall.Kind.Release:
                node.Log.Release(call.Name, call.Through, call.Restorable?.From.Time, call.Restorable?.To.Time);
                break;
            case BackupCall.Kind.DropCheckpoint:
                node.Drop(call.Checkpoint);
                break;
        }
        return Json(true);
    }

    private static byte[] Json<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, BackupJson.Options);

    private static string PathOf(BackupCall call, NodeCheckpoints node) =>
        node.PathOf(call.Checkpoint, call.Name) ?? throw new BackupException("Its checkpoint is gone: it may have restarted.");

    private static byte[] ReadFile(string path, BackupCall call)
    {
        using var file = RealFileSystem.Instance.OpenRead(path);
        var bytes = new byte[Math.Min(call.Length, NodeLog.MaxReadBytes)];
        return file.Read(call.Offset, bytes) == bytes.Length ? bytes : throw new BackupException($"{path} is truncated.");
    }

    /// <summary>The last sequence number and the entries, or nothing if they are lost.</summary>
    private static byte[] Encode(LogPiece? piece)
    {
        if (piece is null) return [];
        var bytes = new byte[sizeof(ulong) + piece.Bytes.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, piece.Last);
        piece.Bytes.CopyTo(bytes.AsMemory(sizeof(ulong)));
        return bytes;
    }

    private void SendFrame(Guid id, int offset)
    {
        if (_unsent.Find(one => one.Call.Id == id) is not { } reply)
        {
            Sender.Tell("It no longer has the rest of its reply.");
            return;
        }
        var frame = reply.Bytes[offset..Math.Min(offset + BackupCall.FrameBytes, reply.Bytes.Length)];
        if (frame.Length < BackupCall.FrameBytes) _unsent.Remove(reply);
        Sender.Tell(frame);
    }

    private sealed record Answered(BackupCall Call, byte[] Bytes) : INoSerializationVerificationNeeded;
}
