using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;
using Akka.Configuration;
using KvStore.Transport;
using KvStore.Transport.Loop;
using KvStore.Transport.Tls;

namespace KvStore.Client.Connection;

/// <summary>
/// Creates the actor system of a client that has none from its application. On Linux, its actors and sockets run on a thread of
/// their own, so that replies arrive even if the application has blocked all threads of the pool.
/// </summary>
internal static class OwnSystem
{
    private static readonly Config Settings = ConfigurationFactory.FromResource<KvClient>("own-system.conf").WithFallback(
        ConfigurationFactory.ParseString($"akka.actor.default-dispatcher.executor = \"{EventLoopSetup.Executor}\""));

    /// <exception cref="ConfigurationException">A certificate or key file cannot be read.</exception>
    public static ActorSystem Create(KvClientOptions options)
    {
        var config = Settings.WithFallback(WithTls(options));
        var loop = EventLoop.IsSupported ? new EventLoop(threads: 1) : null;
        try
        {
            // With a setup, ActorSystem.Create also loads App.config, which fails in a trimmed program.
            var setup = loop is null ? ActorSystemSetup.Empty : ActorSystemSetup.Create(new EventLoopSetup(loop));
            var system = new ActorSystemImpl("kv-client", config, setup);
            system.Start();
            _ = system.WhenTerminated.ContinueWith(_ => loop?.Dispose(), TaskScheduler.Default);
            return system;
        }
        catch (Exception problem)
        {
            loop?.Dispose();
            if (StartFailure.Of(problem) is ConfigurationException why) throw new ConfigurationException(why.Message, problem);
            throw;
        }
    }

    private static Config WithTls(KvClientOptions options) => !options.UsesTls
        ? KvClient.Configuration
        : ConfigurationFactory.ParseString($$"""
            akka.remote.dot-netty.tcp {
              enable-ssl = on
              ssl.{{TlsHandshake.ApplicationSetting}} = on
              {{(options.AuthorityFile is null
                ? $"ssl.certificate {{ path = {Quoted(options.CertificateFile)}, password = \"\" }}"
                : $"ssl.pem {{ ca = {Quoted(options.AuthorityFile)}, certificate = {Quoted(options.CertificateFile)}, "
                    + $"key = {Quoted(options.KeyFile)} }}")}}
            }
            """).WithFallback(KvClient.Configuration);

    private static string Quoted(string? file) =>
        file is null ? "\"\"" : $"\"{Path.GetFullPath(file).Replace("\\", "\\\\", StringComparison.Ordinal)}\"";
}
