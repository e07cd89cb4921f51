using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Petabridge.Cmd.Protocol;

namespace Petabridge.Cmd.Host;

/// <summary>
/// The actor <c>/user/kv-console</c>, which listens on the console port and starts a <see cref="ConnectionActor"/> for each
/// client.
/// <para>Invariants:
/// 1. The number of clients served never exceeds the configured limit.
/// 2. A failure to bind the port, or a failure of one client, affects nothing else.</para>
/// </summary>
internal sealed class HostActor : ReceiveActor, IWithTimers
{
    /// <summary>The Petabridge.Cmd host, which may run in the same actor system, takes the name petabridge.cmd.</summary>
    public const string Name = "kv-console";

    private const int Backlog = 16, KeepAliveProbes = 3;
    private static readonly TimeSpan AcceptsAgainAfter = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HostSettings _settings;
    private readonly ImmutableList<CommandPaletteHandler> _palettes;
    private readonly Action<IPEndPoint?> _bound;
    private readonly byte[] _welcome;
    private Socket? _listener;
    private long _connections;

    public HostActor(HostSettings settings, ImmutableList<CommandPaletteHandler> palettes, Action<IPEndPoint?> bound)
    {
        _settings = settings;
        _palettes = palettes;
        _bound = bound;
        var address = ((ExtendedActorSystem)Context.System).Provider.DefaultAddress;
        _welcome = ConsoleCodec.Write(
            new ConsoleMessage.Welcome(
                ConsoleCodec.Version, $"{address}", [.. palettes.Select(one => PaletteDescriptions.Of(one.Palette))]));
        Receive<Accepted>(accepted => OnAccepted(accepted.Client));
        Receive<AcceptFailed>(failed =>
        {
            _log.Warning("petabridge.cmd could not accept a client ({0}) and keeps listening.", failed.Reason);
            Timers.StartSingleTimer(nameof(Accept), new Accept(), AcceptsAgainAfter);
        });
        Receive<Accept>(_ => AcceptNext());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HostSettings settings, ImmutableList<CommandPaletteHandler> palettes, Action<IPEndPoint?> bound) =>
        Akka.Actor.Props.Create(() => new HostActor(settings, palettes, bound)).WithDeploy(Deploy.Local);

    protected override void PreStart()
    {
        var listener = new Socket(_settings.Endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(_settings.Endpoint);
            listener.Listen(Backlog);
        }
        catch (SocketException problem)
        {
            listener.Dispose();
            _log.Error(
                "petabridge.cmd host could not be bound to [{0}] ({1}). This node works without a console. "
                + "Set {2}.port to a free port and restart the node.",
                _settings.Endpoint, problem.Message, ConsoleSection.Name);
            _bound(null);
            Context.Stop(Self);
            return;
        }
        _listener = listener;
        var endpoint = (IPEndPoint)listener.LocalEndPoint!;
        _log.Info("{0} host bound to [{1}]", ConsoleSection.Name, endpoint);
        if (_settings.LogsPalettes)
            _log.Info(
                "{0} palettes: {1}", ConsoleSection.Name, string.Join(", ", _palettes.Select(one => one.Palette.ModuleName)));
        _bound(endpoint);
        AcceptNext();
    }

    protected override void PostStop() => _listener?.Dispose();

    /// <summary>
    /// Stops a failed connection actor and so disconnects its client, because a restart would lose the protocol state.
    /// </summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    private void AcceptNext() => _listener!.AcceptAsync().PipeTo(
        Self, success: client => new Accepted(client), failure: problem => new AcceptFailed(problem.Message));

    private void OnAccepted(Socket client)
    {
        AcceptNext();
        var open = Context.GetChildren().Count();
        var limit = _settings.Limits.Connections;
        if (open >= 2 * limit) // Too many refusals are pending: close without sending a reason.
        {
            client.Dispose();
            return;
        }
        var refusal = open < limit
            ? null
            : $"This node has {limit} consoles open, which is the limit. Nothing was done. Close one.";
        client.NoDelay = true;
        if (_settings.KeepAliveSeconds > 0) EnableKeepAlive(client, _settings.KeepAliveSeconds);
        var endpoint = Uri.EscapeDataString($"{client.RemoteEndPoint}");
        var number = ++_connections;
        var name = Context.Child(endpoint).IsNobody() ? endpoint : $"{endpoint}-{number}";
        Context.ActorOf(ConnectionActor.Props(client, _settings, _palettes, _welcome, refusal), name);
    }

    private static void EnableKeepAlive(Socket client, int seconds)
    {
        try
        {
            client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
            client.SetSocketOption(
                SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Math.Max(1, seconds / KeepAliveProbes));
            client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
        }
        catch (SocketException)
        {
            // The client has already left, or the system lacks an option and uses its own default.
        }
    }

    private sealed record Accepted(Socket Client) : INoSerializationVerificationNeeded;

    private sealed record AcceptFailed(string Reason) : INoSerializationVerificationNeeded;

    private sealed record Accept : INoSerializationVerificationNeeded;
}

/// <summary>Converts definitions to the form that is sent to clients.</summary>
internal static class PaletteDescriptions
{
    public static PaletteInfo Of(CommandPalette palette) => new(palette.ModuleName, [.. palette.Commands.Select(Of)]);

    private static CommandInfo Of(CommandDefinition command) =>
        new(command.Name, command.Description, [.. command.Arguments.Select(Of)]);

    private static ArgumentInfo Of(ArgumentDefinition argument) => new(
        argument.Name, argument.Description, argument.SwitchList, argument.IsMandatory, argument.AllowsMultiple,
        argument.Default ?? "", argument.Suggestions);
}
