using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using Petabridge.Cmd.BuiltIn;

namespace Petabridge.Cmd.Host;

/// <summary>
/// The console host of an actor system. Register the palettes, then call <see cref="Start"/> to open the port. Thread-safe.
/// </summary>
public class PetabridgeCmd : IExtension
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<IPEndPoint?> _bound = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableList<CommandPaletteHandler> _palettes = [];
    private bool _isStarted;

    internal PetabridgeCmd(ExtendedActorSystem system)
    {
        Sys = system;
        system.Settings.InjectTopLevelFallback(HostSettings.Defaults);
        RegisterCommandPalette(new ActorPalette());
        RegisterCommandPalette(new LogPalette());
        RegisterCommandPalette(new UptimePalette());
    }

    public ActorSystem Sys { get; }

    /// <summary>The endpoint that accepts clients; null if the port could not be bound.</summary>
    internal Task<IPEndPoint?> Bound => _bound.Task;

    /// <summary>Replaces the check of <c>petabridge.cmd.password</c>. Set it before <see cref="Start"/>.</summary>
    internal ConsoleLogin? Login { get; set; }

    /// <summary>Enables TLS. Set it before <see cref="Start"/>.</summary>
    internal ConsoleTls? Tls { get; set; }

    /// <summary>The registered palettes.</summary>
    internal IReadOnlyList<CommandPaletteHandler> Palettes => _palettes;

    public static PetabridgeCmd Get(ActorSystem system) => (PetabridgeCmd)system.RegisterExtension(new PetabridgeCmdProvider());

    /// <summary>Registers a palette. Returns false if one with the same name is already registered.</summary>
    /// <exception cref="InvalidOperationException">The host has been started.</exception>
    public bool RegisterCommandPalette(CommandPaletteHandler handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        lock (_lock)
        {
            if (_isStarted)
                throw new InvalidOperationException($"Palette '{handler.Palette.ModuleName}' must be registered before Start.");
            if (_palettes.Exists(known => known.Palette.ModuleName == handler.Palette.ModuleName)) return false;
            _palettes = _palettes.Add(handler);
        }
        handler.OnRegister(this);
        return true;
    }

    /// <summary>
    /// Opens the port configured in <c>petabridge.cmd</c>; a second call does nothing. If the port cannot be bound, the error is
    /// logged and the process continues.
    /// </summary>
    public void Start()
    {
        lock (_lock)
        {
            if (_isStarted) return;
            _isStarted = true;
        }
        var settings = HostSettings.Read(Sys.Settings.Config);
        settings = settings with { Login = Login ?? settings.Login, Tls = Tls };
        Sys.ActorOf(HostActor.Props(settings, _palettes, bound => _bound.TrySetResult(bound)), HostActor.Name);
    }
}

/// <summary>Creates the <see cref="PetabridgeCmd"/> of an actor system.</summary>
internal sealed class PetabridgeCmdProvider : ExtensionIdProvider<PetabridgeCmd>
{
    public override PetabridgeCmd CreateExtension(ExtendedActorSystem system) => new(system);
}
