namespace KvStore.Packages;

/// <summary>A trimmed program with the client works, and its build warns of what would not.</summary>
[Collection(PackedPackages.Collection)]
public sealed class TrimmedSpec(PackedPackages packages)
{
    private readonly FreshUser _freshUser = packages.FreshUser;

    [Fact]
    public async Task The_program_of_the_readme_runs_trimmed()
    {
        var folder = _freshUser.NewFolder("trimmed");
        await File.WriteAllTextAsync(Path.Combine(folder, "program.cs"), Readme.Program("KvStore.Client"));

        var build = await _freshUser.Does(folder, "dotnet publish program.cs -p:PublishAot=false -p:PublishTrimmed=true -o app");

        Assert.Contains("warning KV0002", build, StringComparison.Ordinal);
        Assert.DoesNotContain("warning KV0003", build, StringComparison.Ordinal);
        await _freshUser.Does(folder, "dotnet tool install KvStore.Tool --tool-path tools");
        try
        {
            await _freshUser.Does(folder, $"tools/kv up --detach --port-offset {Readme.PortOffset}");
            Assert.Equal("apple", await _freshUser.Does(folder, "app/program"));
        }
        finally
        {
            await _freshUser.Does(folder, "tools/kv down || true");
        }
    }
}
