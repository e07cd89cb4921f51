using System.Buffers;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Routing;
using KvStore.Node.Transactions;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// A .NET client's transaction that moves an element or has keys that are not colocated, and the handler of its outcome. It
/// receives one message.
/// <para>Invariant: a repeated request does not run, because no node remembers the first.</para>
/// </summary>
internal sealed class ClientTransaction(RequestId id, SplitTransaction split, IActorRef client) : IReplyHandler
{
    /// <summary>Starts or refuses a transaction.</summary>
    public static void Start(in RequestEnvelope envelope, RequestContext context)
    {
        var ring = context.Ring;
        var client = envelope.ReplyTo;
        var request = (ClientProtocol.RunCommand)envelope.Request;
        var plain = request with { Invocation = request.Invocation[1..] };
        if (ring.Buckets.Find(request.Key.Bucket) is not { } bucket)
            envelope.Refuse(BadRequestCodec.NoBucket(request.Key.Bucket));
        else if (request.IsRepeat)
            client.Tell(Failed(request.Request, RequestResult.Unknown, CommandFailure.Forgotten));
        else if (request.StartBy < context.Alarms.Now) client.Tell(RoutedReplies.NoQuorum(request, RequestResult.NotDone));
        else if (!ReceivedCommand.TryRead(plain, context.Alarms.Now, out var received, out var error))
            envelope.Refuse(error);
        else if (received.Command is not Transaction { Keys.Count: > 0, HasInvalidStep: false } transaction)
            envelope.Refuse("The transaction is empty, or has an invalid command. Nothing was done.");
        else if (transaction.Commands.FirstOrDefault(step => !RunsInOnePart(step, bucket)).Invocation.Name is { } name)
            envelope.Refuse(
                $"{name} needs colocated keys, and a script or SORT cannot be combined with a move or with other partitions. "
                + "Nothing was done. Give the keys the same {tag}, or send it alone.");
        else
        {
            var divided = transaction.Split(key => ring.PartitionOf(bucket.TokenOf(Key.Create(key))));
            var parts = divided.Parts.Select(part => new TransactionPart(
                new BucketKey(bucket.Name, Key.Create(part.Key)), InvocationCodec.Encode(part.Transaction)));
            var timeout = request.Budget < context.Timeouts.Request ? request.Budget : context.Timeouts.Request;
            var run = new TransactionsActor.Run([.. parts], timeout);
            context.Transactions().Tell(run, new ReplyAddress(new ClientTransaction(request.Request, divided, client)));
        }
    }

    public void OnReply(object reply)
    {
        if (reply is not TransactionsActor.Ended ended) return;
        IWireMessage result = ended.Outcome switch
        {
            null => new ClientProtocol.Busy(id),
            _ when ended.Refusal is { } refusal => ClientProtocol.BadRequest.Temporary(id, refusal),
            TransactionOutcome.Done done => Ran(Gather(done)),
            TransactionOutcome.Rejected rejected => Ran(rejected.Reply),
            TransactionOutcome.NotDone failed => Failed(id, RequestResult.NotDone, failed.Reason),
            _ => Failed(id, RequestResult.Unknown, CommandFailure.TooFewPrimaries),
        };
        client.Tell(result, ActorRefs.NoSender);
    }

    /// <summary>Only a Redis port can bring together the keys of a command that combines them, or that finds them late.</summary>
    private static bool RunsInOnePart((Invocation Invocation, ParsedCommand Command) step, BucketDefinition bucket)
    {
        var name = step.Invocation.Name;
        if (RestrictedCommand.AppliesTo(name) || CommandTable.Find(name)!.Has(CommandFlags.Internal)) return false;
        return step.Command is not MultiKeyCommand combining
            || combining.Keys.All(key => bucket.KeepsTogether(Key.Create(combining.Keys[0]), Key.Create(key)));
    }

    private static ClientProtocol.CommandDone Failed(RequestId request, RequestResult result, CommandFailure reason) =>
        new(request, result, reason, default);

    private ClientProtocol.CommandDone Ran(ReadOnlyMemory<byte> answer) =>
        new(id, RequestResult.Done, CommandFailure.None, answer);

    /// <summary>An empty answer tells the client that the replies were lost.</summary>
    private ReadOnlyMemory<byte> Gather(TransactionOutcome.Done done)
    {
        // A larger answer would not fit into a frame.
        if (done.Replies.Sum(static bytes => (long)bytes.Length) > CommandLimits.MaxAtomicBytes) return default;
        var replies = new List<Reply.List>();
        var answer = new ArrayBufferWriter<byte>();
        foreach (var bytes in done.Replies)
        {
            if (!ReplyCodec.TryRead(bytes, out var reply) || reply is not Reply.List list) return default;
            replies.Add(list);
        }
        ReplyCodec.Write(answer, split.Gather(replies));
        return answer.WrittenMemory;
    }
}
