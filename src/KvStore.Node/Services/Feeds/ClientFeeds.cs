using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Node.Actors;
using KvStore.Node.Clients;
using KvStore.Node.Memory;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Feeds;

/// <summary>Serves .NET clients with the change feeds, and passes their other operations on. Thread-safe.</summary>
internal sealed class ClientFeeds(ChangeFeeds feeds, ClientSender clients, IClientOperations others) : IClientOperations
{
    public void Start(RunCommand request, Login login, Caller? caller, ClientReply replyTo)
    {
        if (request.Kind == InvocationKind.Feed) _ = Serve(request, login, replyTo);
        else others.Start(request, login, caller, replyTo);
    }

    private static BadRequest ReplyTo(RequestId id, FeedException refusal) => refusal.Failure switch
    {
        FeedFailure.Temporary => BadRequest.Temporary(id, refusal.Message),
        FeedFailure.Denied => new BadRequest(id, DenialText.OfRequest(refusal.Message)),
        _ => new BadRequest(id, refusal.Message),
    };

    private async Task Serve(RunCommand request, Login login, ClientReply replyTo)
    {
        try
        {
            using var share = clients.Memory.Open();
            var answer = await Answer(request, login, share);
            replyTo.OnReply(new CommandDone(request.Request, RequestResult.Done, CommandFailure.None, answer));
        }
        catch (FeedException refusal)
        {
            replyTo.OnReply(ReplyTo(request.Request, refusal));
        }
        catch (Exception failure)
        {
            clients.Failures.Report(PortFailures.Client, failure);
        }
    }

    private async Task<ReadOnlyMemory<byte>> Answer(RunCommand command, Login login, RequestMemory.Share memory)
    {
        var bucket = command.Key.Bucket;
        var request = FeedRequest.Decode(command.Invocation) ?? throw new FeedException(
            FeedFailure.Invalid, "This node does not know the operation. Nothing was changed. Upgrade the nodes.");
        if (request.Action == FeedAction.Read) return (await feeds.Read(login, bucket, request, memory, login.Revoked)).Encode();
        if (request.Action == FeedAction.Load) return Encoding.UTF8.GetBytes(await feeds.Load(login, bucket, request.Reader));
        await feeds.Commit(login, bucket, request);
        return default;
    }
}
