using Akka.Configuration;
using KvStore.Parsers;
using Petabridge.Cmd.Host;
using Petabridge.Cmd.Protocol;

namespace Petabridge.Cmd.Tests.Host;

/// <summary>Sends arbitrary input to the console port while a valid client must continue to be served.</summary>
public sealed class GeneratedClientsSpec()
    : ActorSpec(ConfigurationFactory.ParseString(Settings), "generated-clients")
{
    private const string Settings = """
        akka { loglevel = OFF, stdout-loglevel = OFF, log-dead-letters = off }
        petabridge.cmd.port = 0
        """;

    [Fact]
    public async Task No_input_from_one_client_keeps_another_from_being_served()
    {
        var cmd = PetabridgeCmd.Get(Sys);
        cmd.RegisterCommandPalette(new TestPalette());
        cmd.Start();
        var port = (await cmd.Bound)!;
        using var other = await ConsoleClient.Welcomed(port);
        byte[] hello = ConsoleCodec.Write(new ConsoleMessage.Hello(ConsoleCodec.Version, ""));
        await PortFuzzer.Run(
            port,
            [
                hello,
                [.. hello, .. ConsoleCodec.Write(new ConsoleMessage.Run("test echo -t a"))],
                [.. hello, .. ConsoleCodec.Write(new ConsoleMessage.Cancel())],
            ],
            async number => Assert.Equal(($"{number}", false), await other.Run($"test echo -t {number}")));
    }
}
