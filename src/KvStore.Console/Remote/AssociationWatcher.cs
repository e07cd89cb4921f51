using Akka.Actor;
using Akka.Remote;

namespace Petabridge.Cmd.Remote;

/// <summary>
/// Keeps the last event of each Akka.Remote connection, by peer and direction. Bounded: the connection with the oldest event is
/// evicted first.
/// </summary>
internal sealed class AssociationWatcher : ReceiveActor
{
    public const string Name = "kv-console-associations";
    private const int MaxLines = 1_000;
    private readonly OrderedDictionary<(Address Other, bool IsInbound), string> _last = [];

    public AssociationWatcher()
    {
        Receive<AssociationEvent>(happened =>
        {
            var line = (happened.RemoteAddress, happened.IsInbound);
            _last.Remove(line);
            if (_last.Count == MaxLines) _last.RemoveAt(0);
            _last.Add(line, Describe(happened));
        });
        Receive<GetLines>(_ => Sender.Tell(new Lines([.. _last.Values])));
    }

    /// <summary>Formats an event as <c>address | to or from | what happened</c>.</summary>
    public static string Describe(AssociationEvent happened)
    {
        var what = happened switch
        {
            AssociatedEvent => "open",
            AssociationErrorEvent error => $"failed: {error.Cause.Message}",
            _ => "closed",
        };
        return $"{happened.RemoteAddress} | {(happened.IsInbound ? "from" : "to")} | {what}";
    }

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <summary>Requests the last events. The reply is <see cref="Lines"/>.</summary>
    public sealed record GetLines : INoSerializationVerificationNeeded;

    /// <summary>The last event of each connection, most recent last.</summary>
    public sealed record Lines(IReadOnlyList<string> Values);
}
