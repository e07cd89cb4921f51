using KvStore.Client;
using KvStore.Data;
using KvStore.Node;
using KvStore.Node.Settings;
using KvStore.Storage;

namespace KvStore.Compatibility;

/// <summary>
/// Checks that the exposed API is in the lists that the build enforces (eng/PublicApi.targets). The build detects a listed member
/// that changed; this test detects an exposed member that was never listed.
/// </summary>
public sealed class PublicApiSpec
{
    private static readonly Type[] Beginnings =
    [
        .. typeof(KvClient).Assembly.GetExportedTypes(), .. typeof(LsmStore).Assembly.GetExportedTypes(),
        typeof(Kv), typeof(KvProvider), typeof(KvSetup), typeof(DataSetException), typeof(NodeStoppedException),
        typeof(SettingsException),
    ];

    [Fact]
    public void Every_exposed_member_is_in_the_public_API_lists()
    {
        var missing =
            from library in ExposedTypes.From(Beginnings).GroupBy(type => type.Assembly)
            let listed = ListedApi.Of(library.Key)
            from type in library
            from name in listed.MissingOf(type)
            orderby name
            select $"src/{library.Key.GetName().Name}: {name}";

        Assert.True(!missing.Any(), $"""
            Programs are shown these, and PublicAPI.Unshipped.txt does not list them (all overloads of them):
              {string.Join("\n  ", missing)}
            Each line as it has to stand: dotnet build src/LIBRARY --no-incremental -p:PublicApi=Whole | grep NAME
            """);
    }
}
