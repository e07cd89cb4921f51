using System.Net;
using Akka.Configuration;

namespace Petabridge.Cmd.Host;

/// <summary>The settings in the <see cref="ConsoleSection"/>, which are documented in console.conf.</summary>
internal sealed record HostSettings(IPEndPoint Endpoint, bool LogsPalettes, string Password, HostLimits Limits)
{
    /// <summary>Checks a client's credentials.</summary>
    public ConsoleLogin Login { get; init; } = PasswordSession.Login(Password);

    /// <summary>Null if the console has no TLS.</summary>
    public ConsoleTls? Tls { get; init; }

    /// <summary>The idle time before TCP keepalive probes; 0 for none. Linux accepts at most 32,767.</summary>
    public int KeepAliveSeconds { get; init; }

    public static Config Defaults { get; } =
        ConsoleSection.DefaultsFrom(ConfigurationFactory.FromResource("console.conf", typeof(HostSettings).Assembly));

    /// <exception cref="ConfigurationException">The host is not an IP address.</exception>
    public static HostSettings Read(Config config)
    {
        var section = config.GetConfig(ConsoleSection.Name)!;
        var host = section.GetString("host");
        if (!IPAddress.TryParse(host, out var address))
            throw new ConfigurationException(
                $"{ConsoleSection.Name}.host is '{host}', but it must be an IP address such as 127.0.0.1. "
                + "The console was not started.");
        var limits = new HostLimits(
            section.GetInt("max-connections"), section.GetByteSize("max-pending-bytes") ?? 0,
            section.GetTimeSpan("handshake-timeout"), section.GetTimeSpan("write-timeout"), section.GetTimeSpan("idle-timeout"));
        return new HostSettings(
            new IPEndPoint(address, section.GetInt("port")), section.GetBoolean("log-palettes-on-startup"),
            ConsoleSection.PasswordIn(config), limits)
        {
            KeepAliveSeconds = (int)Math.Clamp(Math.Ceiling(section.GetTimeSpan("tcp-keepalive").TotalSeconds), 0, 32_767),
        };
    }
}

/// <summary>The resource limits for console clients.</summary>
/// <param name="Connections">The maximum number of concurrent clients.</param>
/// <param name="PendingBytes">The maximum output that one client may leave unread.</param>
/// <param name="Handshake">The timeout for a client's hello.</param>
/// <param name="Write">The timeout for one write.</param>
/// <param name="Idle">The timeout for an idle client.</param>
internal sealed record HostLimits(int Connections, long PendingBytes, TimeSpan Handshake, TimeSpan Write, TimeSpan Idle);
