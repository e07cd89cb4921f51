using System.Text.Json;
using KvStore.Manual;

namespace KvStore.Packages;

/// <summary>A project without code, which shows what some packages bring to an application.</summary>
/// <param name="Assemblies">The assemblies that the compiler sees, including those of the frameworks.</param>
/// <param name="NativeFiles">The names of the native libraries, for all systems.</param>
internal sealed record EmptyProject(IReadOnlyList<AssemblyFile> Assemblies, IReadOnlyList<string> NativeFiles)
{
    /// <summary>Restores packages, of which KvStore's have the version of this build, and all others name theirs.</summary>
    public static async Task<EmptyProject> With(FreshUser user, params string[] packages)
    {
        var folder = user.NewFolder($"only {packages[0]} and {packages.Length - 1} more");
        await File.WriteAllTextAsync(Path.Combine(folder, "Empty.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutputType>Exe</OutputType>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>{string.Concat(packages.Select(Reference))}</ItemGroup>
            </Project>
            """);
        await user.Does(
            folder,
            "dotnet msbuild -restore -t:ResolveReferences -getItem:ReferencePath,RuntimeTargetsCopyLocalItems "
                + "-getResultOutputFile:items.json");
        using var output = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "items.json")));
        return new EmptyProject(
            [.. PathsOf("ReferencePath").Select(path => new AssemblyFile(path))],
            [.. PathsOf("RuntimeTargetsCopyLocalItems").Select(path => Path.GetFileName(path))]);

        IEnumerable<string> PathsOf(string items) => output.RootElement.GetProperty("Items").GetProperty(items).EnumerateArray()
            .Select(item => item.GetProperty("FullPath").GetString()!);
    }

    private static string Reference(string package) => package.Split('@') is [var name, var version]
        ? $"""<PackageReference Include="{name}" Version="{version}" />"""
        : $"""<PackageReference Include="{package}" Version="{PackedPackages.Version}" />""";
}
