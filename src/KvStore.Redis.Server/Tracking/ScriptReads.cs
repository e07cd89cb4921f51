using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Scripts;

namespace KvStore.Redis.Server.Tracking;

/// <summary>
/// The undeclared keys that the scripts of one tracked command have read. Only the node that runs a script learns them, so it
/// adds them to the reply. One owner; not thread-safe.
/// </summary>
internal sealed class ScriptReads
{
    public HashSet<BucketKey> Keys { get; } = [];

    /// <summary>Returns the command to send for a request's script.</summary>
    public static Invocation ToSend(RespRequest request, Invocation script) =>
        request.ScriptReads is null ? script : ScriptCommands.WithReads(script);

    /// <summary>Returns the client's part of the reply to any command, and notes the keys in the rest.</summary>
    public static RespReply ReplyOf(RespRequest request, RespReply reply)
    {
        if (request.ScriptReads is not { } reads || !IsScript(request.Name) || reply is not RespReply.Array wrapped) return reply;
        foreach (var name in wrapped.Items.Skip(1).Cast<RespReply.Bulk>())
            reads.Keys.Add(new BucketKey(request.Bucket, Key.Create(name.Bytes)));
        return wrapped.Items[0];
    }

    private static bool IsScript(string name) =>
        name is "EVAL" or "EVAL_RO" or "EVALSHA" or "EVALSHA_RO" or "FCALL" or "FCALL_RO";
}
