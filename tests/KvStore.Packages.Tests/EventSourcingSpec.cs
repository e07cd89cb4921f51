using System.Text.Json;

namespace KvStore.Packages;

/// <summary>
/// Follows the manual with the installed tool and the program of KvStore.Client.Hosting's readme, on the portable code paths.
/// </summary>
[Collection(PackedPackages.Collection)]
public sealed class EventSourcingSpec(PackedPackages packages)
{
    private readonly string _folder = packages.FreshUser.NewFolder("shop");

    [Fact]
    public async Task An_application_without_AspNetCore_projects_its_events_which_are_inspected_moved_and_erased()
    {
        await Does("dotnet tool install KvStore.Tool --tool-path tools");
        await Build();
        try
        {
            await Does($"kv up --nodes 1 --detach --port-offset {Readme.PortOffset}");
            await Sells("sold 5");
            await Does("kv down && kv up --detach");
            await Sells("sold 10");
            await Inspect();
            await MoveOutAndIn();
            await Sells("sold 15");

            foreach (var command in Steps("kv journal purge")) await Does(command);
            Assert.DoesNotContain("till-1", await Does("kv journal ids"), StringComparison.Ordinal);
            await Sells("sold 5", "rebuild");
        }
        finally
        {
            await Does("kv down || true");
        }
    }

    /// <summary>Returns a block of the manual's commands, with this application's names.</summary>
    private static string[] Steps(string one) => Readme.BlockOf("docs/operations/journals.md", one)
        .Replace("account-", "till-", StringComparison.Ordinal).Replace("deposit", "sale", StringComparison.Ordinal)
        .Replace("--follow", "--follow --count 2", StringComparison.Ordinal)
        .Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private async Task Build()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "shop.cs"), Readme.Program("KvStore.Client.Hosting"));
        await Does("dotnet build shop.cs -o out");
        Assert.DoesNotContain("AspNetCore", await Does("cat out/shop.*.json"), StringComparison.Ordinal);
        using var dependencies = JsonDocument.Parse(await Does("cat out/shop.deps.json"));
        Assert.All(
            dependencies.RootElement.GetProperty("libraries").EnumerateObject(),
            library => Assert.Matches(@"/[\d.]+$", library.Name));
    }

    private async Task Inspect()
    {
        foreach (var command in Steps("kv journal list"))
        {
            var expected = command.Split(' ')[2] switch
            {
                "list" => "journal",
                "ids" => "till-1",
                "tags" => "sale",
                "snapshots" => "",
                _ => "apple",
            };
            Assert.Contains(expected, await Does(command), StringComparison.Ordinal);
        }
        Assert.Contains(
            "\"offset\":2,", await Does("kv get '$projection/position' --bucket projection-sales"), StringComparison.Ordinal);
    }

    private async Task MoveOutAndIn()
    {
        var events = await Does("kv journal events till-1");
        Assert.Contains("is SQL offset 2", await Does("kv journal export --files sql --offset sale=2"), StringComparison.Ordinal);
        await Does("kv bucket drop journal");
        await Does("kv journal import --files sql && kv journal import --files sql --finish");
        Assert.Equal(events, await Does("kv journal events till-1"));
    }

    private async Task Sells(string total, string argument = "") =>
        Assert.Contains(total, (await Does($"dotnet out/shop.dll {argument}")).Split('\n'));

    private Task<string> Does(string line) =>
        packages.FreshUser.Does(_folder, $"export KV_PORTABLE=1 PATH=\"$PWD/tools:$PATH\"; {line}");
}
