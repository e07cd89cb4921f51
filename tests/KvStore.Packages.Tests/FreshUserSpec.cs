namespace KvStore.Packages;

public sealed class FreshUserSpec
{
    [Fact]
    public async Task Its_builds_share_no_worker_with_those_of_others()
    {
        using var user = new FreshUser();
        var folder = user.NewFolder("workers");
        await File.WriteAllTextAsync(Path.Combine(folder, "worker.proj"), """
            <Project>
              <Target Name="Show"><Exec Command="tr '\0' ' ' &lt; /proc/$PPID/cmdline" /></Target>
            </Project>
            """);

        var worker = await user.Does(folder, "MSBUILDNOINPROCNODE=1 dotnet msbuild worker.proj -tl:off");

        Assert.Contains("/nodeReuse:false", worker, StringComparison.Ordinal);
    }
}
