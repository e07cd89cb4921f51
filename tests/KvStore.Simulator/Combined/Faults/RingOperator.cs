using Akka.Actor;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>An operator at the first node, who repeats a command until it has worked, and never accepts a risk.</summary>
internal sealed class RingOperator(Testbed testbed, Supervisor supervisor)
{
    private static readonly TimeSpan MaxReplyWait = TimeSpan.FromSeconds(10);

    private SimulatedCluster Nodes => testbed.Nodes;

    /// <summary>Starts a new node in a site. Returns its index once it has been admitted.</summary>
    public async Task<int> Join(string site)
    {
        var added = supervisor.Add(site);
        if (!testbed.Mix.IsAutomatic) await Commit(stage: null, () => supervisor.Ring.Contains(Nodes.Id(added)));
        await supervisor.UntilBack(added);
        return added;
    }

    /// <summary>Removes a lost node, and waits until the ring has settled without it.</summary>
    public async Task Remove(NodeId lost)
    {
        var remove = new RingCommands.Stage(new RingChange.Remove(lost));
        await Commit(remove, () => supervisor.Ring.IsLost(lost) || !supervisor.Ring.Contains(lost));
        await testbed.Until(() => !supervisor.Ring.IsChanging);
    }

    /// <summary>Starts a new node in a site, and waits until it has been admitted in place of a lost one.</summary>
    public Task Replace(NodeId lost, string site)
    {
        var added = Nodes.Id(supervisor.Add(site));
        return Commit(new RingCommands.StageReplace(lost, added), () => supervisor.Ring.Contains(added));
    }

    /// <summary>Staged changes are lost when the node restarts, so every attempt stages its change again.</summary>
    public async Task Commit(object? stage, Func<bool> isCommitted)
    {
        while (!isCommitted())
        {
            if (stage is not null) await Ask(stage);
            // A replacement first asks to join, and must not be committed as a join.
            var status = await Ask(RingCommands.GetStatus.Instance) as RingCommands.RingStatus;
            if (status?.Staged.Any(change => stage is null || change is not RingChange.Join) == true)
            {
                await Ask(RingCommands.Plan.Instance);
                await Ask(new RingCommands.Commit(AcceptRisk: false));
            }
            await testbed.Wait(0.2, 0.5);
        }
    }

    /// <summary>Enables or disables an account that no client uses. It may fail.</summary>
    public Task ToggleAccount() => Ask(new RingCommands.ChangeAccounts(
        new AccountChange.Alter("idle", account => account with { IsEnabled = !account.IsEnabled })
        {
            IfMissing = new Account("idle", Rights.Of(Role.Read)),
        }));

    /// <summary>Returns null if the node is down, or crashes before it replies.</summary>
    private async Task<object?> Ask(object command)
    {
        if (Nodes.Ring(0) is null) return null;
        var reply = Nodes.Node(0)!.RingOwner.Ask(command, Timeout.InfiniteTimeSpan);
        await Task.WhenAny(reply, testbed.World.Delay(MaxReplyWait));
        if (!reply.IsCompleted) return null;
        if (await reply is RingCommands.Answered { Outcome: not RingCommands.Outcome.Done } refusal)
            supervisor.LastRefusal = $"{command}: {refusal.Message}";
        return await reply;
    }
}
