using System.Diagnostics;
using KvStore.Core.Identity;
using KvStore.Core.Registers;

namespace KvStore.Core.Tests.Registers;

/// <summary>
/// Repeatedly sweeps the key of a <see cref="RegisterWorld"/>. Its clock treats a tombstone as old once all requests that created
/// it have ended.
/// </summary>
internal sealed class SweepingClient(RegisterWorld world, NodeId self, IReadOnlySet<RequestId> inFlight) : IWorldClient
{
    private readonly BallotSource _ballots = new(self, 50);
    private readonly HashSet<RequestId> _seen = [];

    public bool IsFinished => true;

    public void Next()
    {
        world.MuchLater(Next);
        if (world.ListAt(self) is not { IsMoving: false } list)
            return;
        var sweep = new RegisterSweep(list, _ballots);
        Send(sweep, sweep.Begin(Ballot.None));
    }

    public void Wake()
    {
    }

    public void GiveUp()
    {
    }

    private void Send(RegisterSweep sweep, SweepStep step)
    {
        var epoch = sweep.List.Epoch;
        foreach (var voter in sweep.List.Primaries)
        {
            world.Ask(
                voter,
                (acceptor, stored) => step switch
                {
                    SweepStep.Prepare prepare => (acceptor.OnPrepare(epoch, prepare.Ballot, stored, out var next), next),
                    SweepStep.Accept accept =>
                        (acceptor.OnAccept(epoch, accept.Ballot, accept.Value, stored, out var next), next),
                    SweepStep.Forget forget => (acceptor.OnForget(epoch, forget.Ballot, stored, out var next), next),
                    _ => throw new UnreachableException(),
                },
                answer => OnReply(sweep, voter, answer.Reply));
        }
    }

    private void OnReply(RegisterSweep sweep, NodeId voter, AcceptorReply<RegisterValue>? reply)
    {
        if (reply is AcceptorReply<RegisterValue>.Promised { Value: { } value })
            _seen.UnionWith(value.Recent.Select(made => made.Id));
        var wall = world.Time + (_seen.Overlaps(inFlight) ? 0 : (long)RegisterRequestHistory.Window.TotalMilliseconds);
        if (reply is null)
            world.Learn(self);
        else if (sweep.OnReply(voter, reply, wall) is { } step)
            Send(sweep, step);
    }
}
