namespace KvStore.Manual;

/// <summary>The libraries that applications can reference, which are all that ship in a package other than the tool.</summary>
internal static class PublishedLibraries
{
    public static IEnumerable<string> In(string checkout) =>
        from project in Directory.EnumerateFiles(Path.Combine(checkout, "src"), "*.csproj", SearchOption.AllDirectories)
        let text = File.ReadAllText(project)
        where !text.Contains("<OutputType>Exe<", StringComparison.Ordinal)
        where !text.Contains("<ShipsIn>KvStore.Tool<", StringComparison.Ordinal)
        select Path.GetFileNameWithoutExtension(project);
}
