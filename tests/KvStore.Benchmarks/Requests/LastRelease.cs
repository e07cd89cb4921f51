namespace KvStore.Benchmarks.Requests;

/// <summary>
/// The release that this build is compared with. It shares its folder and its stamp with NodeBuild of the end-to-end tests, so
/// the two must build it in the same way.
/// </summary>
internal static class LastRelease
{
    public const string Name = "0.5.0";

    private const string Commit = "55845622";

    public static string App => Path.Combine(Folder, "artifacts", "bin", "KvStore.Server", "release");

    private static string Folder => Path.Combine(RequestsPlan.Artifacts, "earlier", Commit);

    /// <summary>Builds the release from the repository's history, unless that has been done.</summary>
    public static void Build()
    {
        var archive = Path.Combine(Folder, "sources.tar");
        var stamp = Path.Combine(Folder, "built");
        if (File.Exists(stamp)) return;
        Console.Error.WriteLine($"building {Name} in {Folder}");
        Directory.CreateDirectory(Folder);
        try
        {
            Programs.Execute("git", "-C", Path.GetDirectoryName(RequestsPlan.Artifacts)!, "archive", "-o", archive, Commit);
        }
        catch (IOException cause)
        {
            throw new IOException(
                $"Building {Name} needs a clone with the whole history. Fetch it, or use --beside. {cause.Message}", cause);
        }
        Programs.Execute("tar", "-xf", archive, "-C", Folder, "--exclude=global.json");
        File.Delete(archive);
        Programs.Execute(
            "dotnet", "build", Path.Combine(Folder, "eng", "kv.slnf"), "-c", "Release", "-v", "quiet", "--disable-build-servers",
            "-p:NuGetAudit=false", "-p:RunAnalyzers=false", "-p:EnforceCodeStyleInBuild=false",
            "-p:TreatWarningsAsErrors=false", "-p:RollForward=Major", $"-p:SourceRevisionId={Commit}");
        File.WriteAllText(stamp, "");
    }
}
