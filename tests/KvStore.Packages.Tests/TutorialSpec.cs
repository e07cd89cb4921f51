using KvStore.TestSupport.Processes;
using Xunit.Abstractions;

namespace KvStore.Packages;

/// <summary>Follows the README's embedded program and the tutorial from their own text. Only the ports are changed.</summary>
[Collection(PackedPackages.Collection)]
public sealed class TutorialSpec(PackedPackages packages, ITestOutputHelper output)
{
    [Fact]
    public async Task The_embedded_program_of_the_README_serves_at_its_first_run_and_keeps_its_data()
    {
        var section = Page("README.md").Split("\n## ").Single(text => text.StartsWith("Embed it\n", StringComparison.Ordinal));
        var steps = PageStep.In(section).ToList();
        var run = steps.OfType<PageStep.Command>().First();
        var request = steps.OfType<PageStep.Command>().Last();
        var folder = packages.FreshUser.NewFolder("embedded");
        using var terminal = new Terminal(packages.FreshUser, folder);
        await Save(terminal, steps.OfType<PageStep.SaveFile>().Single());

        await Start();
        foreach (var command in steps.OfType<PageStep.Command>().Skip(1)) await Check(terminal, command);
        // The console logger of Microsoft.Extensions.Logging indents a message, and Akka.NET's own does not.
        var founding = Assert.Single(await terminal.Run("grep 'founds a KvStore cluster' shop.log"), line => line.Length > 0);
        Assert.StartsWith("      ", founding, StringComparison.Ordinal);

        await terminal.Run("kill $!; wait");
        await Start();
        await Check(terminal, request with { Shown = ["3"] });

        // The reader leaves the program running, and uses a second terminal once it listens.
        Task Start() => terminal.Run(
            $": > shop.log; {run.Line} > shop.log 2>&1 & "
            + "until grep -q 'Now listening on' shop.log || ! kill -0 $!; do sleep 0.2; done; cat shop.log; kill -0 $!");
    }

    [Fact]
    public async Task Every_step_of_the_tutorial_succeeds_and_prints_what_the_page_shows()
    {
        var folder = packages.FreshUser.NewFolder("tutorial");
        using var terminal = new Terminal(packages.FreshUser, folder);
        await terminal.Run("dotnet tool install KvStore.Tool --tool-path tools && PATH=\"$PWD/tools:$PATH\"");
        try
        {
            foreach (var step in PageStep.In(Page("docs/start/tutorial.md")))
            {
                if (step is PageStep.SaveFile file) await Save(terminal, file);
                else await Check(terminal, (PageStep.Command)step);
            }
        }
        catch
        {
            foreach (var log in Directory.GetFiles(folder, "?.log", SearchOption.AllDirectories))
                output.WriteLine($"{log}:\n{await File.ReadAllTextAsync(log)}");
            throw;
        }
    }

    private static string Page(string path) => File.ReadAllText(Path.Combine(FreshUser.Repository, path));

    private static async Task Save(Terminal terminal, PageStep.SaveFile file)
    {
        var directory = (await terminal.Run("pwd"))[0];
        await File.WriteAllTextAsync(Path.Combine(directory, file.Name), file.Text);
    }

    private async Task Check(Terminal terminal, PageStep.Command command)
    {
        // The tutorial says to repeat a request for the projection's result, which runs behind the events.
        var mayLag = command.Line.Contains("/demand/", StringComparison.Ordinal);
        await Waiting.Until(
            async () =>
            {
                var printed = await terminal.Run(command.Line);
                output.WriteLine($"$ {command.Line}\n{string.Join('\n', printed)}");
                var isAsShown = command.Matches(printed);
                Assert.True(isAsShown || mayLag, $"$ {command.Line}\ndid not print\n{string.Join('\n', command.Shown)}");
                return isAsShown;
            },
            $"{command.Line} prints what the page shows");
    }
}
