using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>The results of a call whose client has found no node before the call's deadline.</summary>
internal static class NotConnectedYet
{
    public static string Text(IReadOnlyList<Address> contacts, InProcessNode? local) => local switch
    {
        null => $"This client is not connected yet: no node has answered at {string.Join(", ", contacts)}. Nothing was sent. "
            + "Check that a node runs there, that the port is its remoting port, and that the cluster has this name.",
        { IsStarted: false } => "This actor system has no KvStore node. Nothing was sent. "
            + "Start one with WithKvStore or Kv.Get, or configure the contact points of a separate cluster.",
        { StartStep: { } step } =>
            $"The KvStore node of this actor system is not ready yet: {step()}. Nothing was sent. Its log has the details.",
        _ => "The KvStore node of this actor system is not ready yet. Nothing was sent. Its log says what it waits for.",
    };

    public static object ResultOf(ClientCall call, string problem) => call switch
    {
        ReadCall when DenialText.IsDenial(problem) => new ReadResult { Status = ReadStatus.Refused, Problem = problem },
        WatchCall when DenialText.IsDenial(problem) => new WatchResult(Refusal: problem),
        ReadCall => new ReadResult { Status = ReadStatus.Timeout, Problem = problem },
        WriteCall => new WriteResult { Status = WriteStatus.NotDone, Problem = problem },
        StrongCall => new StrongResult { Status = StrongStatus.NotDone, Problem = problem },
        CommandCall => new CommandOutcome(WriteStatus.NotDone, problem) { IsRefused = DenialText.IsDenial(problem) },
        ListCall => new ListResult(Page: null, problem),
        WatchCall => new WatchResult(),
        _ => new BucketResult { Status = WriteStatus.NotDone, Problem = problem },
    };
}
