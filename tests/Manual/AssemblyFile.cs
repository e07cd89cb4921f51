using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace KvStore.Manual;

/// <summary>An assembly that is inspected without loading it, because the test may have loaded another of that name.</summary>
internal sealed record AssemblyFile(string Location)
{
    public string Name => Path.GetFileNameWithoutExtension(Location);

    public bool IsOurs => Name.StartsWith("KvStore.", StringComparison.Ordinal);

    /// <summary>Returns the names of the assemblies that this one uses.</summary>
    public IReadOnlyList<string> ReadReferences()
    {
        using var file = new PEReader(File.OpenRead(Location));
        var metadata = file.GetMetadataReader();
        return [.. metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name))];
    }
}
