using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Links;
using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Network;

/// <summary>A process's route to remote actors. Its references send serialized messages over the simulated network.</summary>
internal sealed class SimulatedPeers(SimulatedNetwork network, SimulatedProcess process, int port) : IPeerNetwork
{
    public SimulatedProcess Process => process;

    public Address Self { get; } = new("akka.tcp", process.System!.Name, process.Machine.Host, port);

    /// <summary>The simulation has only one cluster and no outside peers.</summary>
    public void Introduce(ClusterId cluster, NodeId node, bool restrictsNonMembers)
    {
    }

    public void Admit(Address address)
    {
    }

    public IActorRef At(Address address, string path) =>
        new PeerRef(this, new RootActorPath(address) / path.Split('/', StringSplitOptions.RemoveEmptyEntries), path);

    public bool IsConnected(Address address) => network.With(process, address).Any();

    public void Disconnect(Address address)
    {
        foreach (var connection in network.With(process, address).ToArray()) connection.Break();
    }

    /// <summary>Does not probe: no application shares a simulated connection, and a link must survive any disconnect.</summary>
    public Task DisconnectIfSilent(Address address)
    {
        Disconnect(address);
        return Task.CompletedTask;
    }

    public void OpenConnection(Address address, string name, IActorRef link)
    {
        if (network.Connections.Takes(process)) network.OpenConnection(process, address, name, link);
        else link.Tell(ConnectionEvent.Unsupported.Instance, ActorRefs.NoSender);
    }

    public void Answer(string name, IActorRef link) => network.Connections.Answer(process, name, link);

    public void TellAfterOthers(IActorRef link, object message) => link.Tell(message, ActorRefs.NoSender);

    public void Leave(string name) => network.Connections.Leave(process, name);

    public Address AddressOf(SimulatedMachine machine) => Self.WithHost(machine.Host);

    /// <summary>Returns the same route for another process.</summary>
    public SimulatedPeers Of(SimulatedProcess other) => new(network, other, port);

    /// <summary>A reference to an actor on another machine. It supports only Tell.</summary>
    private sealed class PeerRef(SimulatedPeers peers, ActorPath path, string local) : MinimalActorRef
    {
        public override ActorPath Path => path;

        public override IActorRefProvider Provider => ((ExtendedActorSystem)peers.Process.System!).Provider;

        protected override void TellInternal(object message, IActorRef sender) =>
            peers.Send(path.Address, Frame.Of(peers.Process, local, message, sender));
    }

    private void Send(Address to, Frame frame) => network.Send(this, to, frame);
}
