using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using AkkaTransport = Akka.Remote.Transport.Transport;

namespace KvStore.Transport.Members;

/// <summary>
/// The transport adapter <c>kv-guard</c>, which applies <see cref="StopGuard"/> on any transport. It changes neither addresses
/// nor outbound frames, so peers do not need it. Owner: Akka.Remote. Thread-safe.
/// </summary>
internal sealed class StopGuardAdapter : ITransportAdapterProvider
{
    public AkkaTransport Create(AkkaTransport wrappedTransport, ExtendedActorSystem system) =>
        new GuardedTransport(wrappedTransport, system);

    /// <summary>Registers a listener below once Akka.Remote has registered its own.</summary>
    private static async Task Register<T>(Task<T> above, TaskCompletionSource<T> below, Func<T, T> wrap) =>
        below.TrySetResult(wrap(await above.ConfigureAwait(false)));

    private sealed class GuardedTransport : AkkaTransport
    {
        private readonly AkkaTransport _inner;

        public GuardedTransport(AkkaTransport inner, ActorSystem system)
        {
            _inner = inner;
            System = system;
            Config = inner.Config;
            SchemeIdentifier = inner.SchemeIdentifier;
            MaximumPayloadBytes = inner.MaximumPayloadBytes;
        }

        public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
        {
            var (address, below) = await _inner.Listen().ConfigureAwait(false);
            var above = new TaskCompletionSource<IAssociationEventListener>();
            _ = Register(above.Task, below, listener => new AssociationListener(listener, System));
            return (address, above);
        }

        public override async Task<AssociationHandle> Associate(Address remoteAddress) =>
            new GuardedHandle(await _inner.Associate(remoteAddress).ConfigureAwait(false), System);

        public override bool IsResponsibleFor(Address remote) => _inner.IsResponsibleFor(remote);

        public override Task<bool> ManagementCommand(object message) => _inner.ManagementCommand(message);

        public override Task<bool> Shutdown() => _inner.Shutdown();
    }

    private sealed class AssociationListener(IAssociationEventListener above, ActorSystem system) : IAssociationEventListener
    {
        public void Notify(IAssociationEvent ev) => above.Notify(
            ev is InboundAssociation inbound ? new InboundAssociation(new GuardedHandle(inbound.Association, system)) : ev);
    }

    private sealed class GuardedHandle : AssociationHandle
    {
        private readonly AssociationHandle _inner;

        public GuardedHandle(AssociationHandle inner, ActorSystem system) : base(inner.LocalAddress, inner.RemoteAddress)
        {
            _inner = inner;
            var provider = ((ExtendedActorSystem)system).Provider;
            _ = Register(ReadHandlerSource.Task, inner.ReadHandlerSource, listener => new FrameListener(listener, provider));
        }

        public override bool Write(ByteString payload) => _inner.Write(payload);

        [Obsolete("Obsolete in the base class. Use an overload that takes a reason.")]
        public override void Disassociate() => _inner.Disassociate();
    }

    private sealed class FrameListener(IHandleEventListener above, IActorRefProvider provider) : IHandleEventListener
    {
        public void Notify(IHandleEvent ev) => above.Notify(
            ev is InboundPayload inbound ? new InboundPayload(StopGuard.Filter(inbound.Payload, provider.DefaultAddress)) : ev);
    }
}
