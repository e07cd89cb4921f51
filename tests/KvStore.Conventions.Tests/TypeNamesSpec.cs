namespace KvStore.Conventions.Tests;

/// <summary>A search for a type's name finds one type.</summary>
public sealed class TypeNamesSpec
{
    /// <summary>The entry points, and the public types that both the engine and the client have released.</summary>
    private static readonly string[] Shared = ["Program", "WriteResult", "WriteStatus"];

    [Fact]
    public void No_two_top_level_types_share_a_name()
    {
        var collisions = Repository.FilesUnder("src", ".cs")
            .Select(path => new SourceFile(path, Repository.Text(path)))
            .SelectMany(file => file.Types.Select(name => (Name: name, file.Namespace)))
            .Distinct()
            .GroupBy(type => type.Name, type => type.Namespace)
            .Where(namespaces => namespaces.Count() > (Shared.Contains(namespaces.Key) ? 2 : 1))
            .Select(namespaces => $"{namespaces.Key} in {string.Join(", ", namespaces)}");

        Repository.AssertNone(collisions, "Rename the internal or newer type:");
    }
}
