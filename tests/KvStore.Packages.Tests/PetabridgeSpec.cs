namespace KvStore.Packages;

/// <summary>
/// Tests applications that have KvStore.Hosting with and without Petabridge.Cmd. Not every feed has that package, so a stand-in
/// takes its assembly name, its main type, its actor names, and its section with the default address.
/// </summary>
[Collection(PackedPackages.Collection)]
public sealed class PetabridgeSpec(PackedPackages packages)
{
    private const int PetabridgePort = 9110 + Readme.PortOffset, ConsolePort = PetabridgePort + 5;

    private const string StandIn = """
        using Akka.Actor;
        using Akka.Configuration;

        namespace Petabridge.Cmd.Host;

        public class PetabridgeCmd : IExtension
        {
            public required string Address { get; init; }

            public static PetabridgeCmd Get(ActorSystem system) => system.WithExtension<PetabridgeCmd, Provider>();

            private class Provider : ExtensionIdProvider<PetabridgeCmd>
            {
                public override PetabridgeCmd CreateExtension(ExtendedActorSystem system)
                {
                    system.Settings.InjectTopLevelFallback("petabridge.cmd { host = \"0.0.0.0\", port = 9110 }");
                    system.ActorOf(Props.Empty, "petabridge.cmd");
                    system.ActorOf(Props.Empty, "petabridge.cmd-log-memorizer");
                    var settings = system.Settings.Config.GetConfig("petabridge.cmd");
                    return new PetabridgeCmd { Address = $"{settings.GetString("host")}:{settings.GetInt("port")}" };
                }
            }
        }
        """;

    /// <summary>Opens the node's console, and runs kv against it. Its argument is the application's own HOCON.</summary>
    private static readonly string Application = $$"""
        using System.Diagnostics;
        using Akka.Actor;
        using Akka.Cluster.Hosting;
        using Akka.Hosting;
        using Akka.Remote.Hosting;
        using KvStore.Hosting;
        using Petabridge.Cmd.Host;

        using var host = new HostBuilder().ConfigureServices(services => services.AddAkka("shop", akka => akka
            .AddHocon(args[0], HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", {{ConsolePort + 1}})
            .WithClustering(new() { SeedNodes = ["akka.tcp://shop@127.0.0.1:{{ConsolePort + 1}}"] })
            .WithKvStore(new() { InitialNodes = 1, InMemory = true, ConsolePort = {{ConsolePort}} }))).Start();
        var system = host.Services.GetRequiredService<ActorSystem>();
        Console.WriteLine($"Petabridge.Cmd listens on {PetabridgeCmd.Get(system).Address}");

        // The console opens when the node has started.
        var ask = "for try in {1..60}; do tools/kv console 127.0.0.1:{{ConsolePort}} kv ring 2>&1 | grep -E 'epoch|password' "
            + "&& break; sleep 1; done";
        await Process.Start("bash", ["-c", ask]).WaitForExitAsync();
        await host.StopAsync();
        """;

    private readonly FreshUser _user = packages.FreshUser;

    [Fact]
    public async Task An_application_compiles_against_Petabridge_Cmd_and_runs_both_consoles_with_their_own_settings()
    {
        var folder = _user.NewFolder("beside petabridge");
        await _user.Does(folder, "dotnet tool install KvStore.Tool --tool-path tools");
        await PackStandIn(folder);
        // The application gets the stand-in only through a library.
        await WriteProject(folder, "Palettes", """<PackageReference Include="Petabridge.Cmd.Host" Version="0.0.1-stand-in" />""");
        await WriteApplication(folder, Application, """<ProjectReference Include="../Palettes/Palettes.csproj" />""");
        await _user.Does(folder, "dotnet build Shop -o out -warnaserror -p:RestoreAdditionalProjectSources=\"$PWD/feed\"");

        var byDefault = await _user.Does(folder, "dotnet out/Shop.dll 'shop = 1'");
        var configured = await _user.Does(
            folder, $$"""dotnet out/Shop.dll 'petabridge.cmd { host = "0.0.0.0", port = {{PetabridgePort}}, password = x }'""");

        Assert.Contains("Petabridge.Cmd listens on 0.0.0.0:9110", byDefault, StringComparison.Ordinal);
        Assert.Matches("(?m)^epoch", byDefault);
        Assert.Contains($"Petabridge.Cmd listens on 0.0.0.0:{PetabridgePort}", configured, StringComparison.Ordinal);
        Assert.Matches("(?m)^kv: .*password", configured);
    }

    [Fact]
    public async Task Without_Petabridge_Cmd_an_application_compiles_against_the_types_of_KvStore_Console()
    {
        var folder = _user.NewFolder("without petabridge");
        await WriteApplication(folder, "Console.WriteLine(typeof(Petabridge.Cmd.Host.PetabridgeCmd).Assembly.GetName().Name);");

        await _user.Does(folder, "dotnet build Shop -o out -warnaserror");

        Assert.Equal("KvStore.Console", await _user.Does(folder, "dotnet out/Shop.dll"));
    }

    private static async Task WriteProject(string folder, string name, string items, string sdk = "Microsoft.NET.Sdk")
    {
        Directory.CreateDirectory(Path.Combine(folder, name));
        await File.WriteAllTextAsync(Path.Combine(folder, name, $"{name}.csproj"), $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>{items}</ItemGroup>
            </Project>
            """);
    }

    private static async Task WriteApplication(string folder, string program, string items = "")
    {
        const string hosting = """<PackageReference Include="KvStore.Hosting" Version="*" />""";
        await WriteProject(folder, "Shop", hosting + items, "Microsoft.NET.Sdk.Web");
        await File.WriteAllTextAsync(Path.Combine(folder, "Shop", "Program.cs"), program);
    }

    private async Task PackStandIn(string folder)
    {
        var akka = typeof(Akka.Actor.ActorSystem).Assembly.GetName().Version!.ToString(3);
        await WriteProject(folder, "Petabridge.Cmd.Host", $"""<PackageReference Include="Akka" Version="{akka}" />""");
        await File.WriteAllTextAsync(Path.Combine(folder, "Petabridge.Cmd.Host", "PetabridgeCmd.cs"), StandIn);
        await _user.Does(folder, "dotnet pack Petabridge.Cmd.Host -o feed -p:Version=0.0.1-stand-in");
    }
}
