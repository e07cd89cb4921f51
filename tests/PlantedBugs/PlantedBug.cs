using System.Reflection;

namespace KvStore.PlantedBugs;

/// <summary>
/// Enables one of the bugs that eng/plant-bugs has patched into its copy of the source, until it is disposed. The switch is
/// global to the process, so only one test holds it at a time.
/// </summary>
internal sealed class PlantedBug : IDisposable
{
    private static readonly FieldInfo? Switch = Type.GetType("KvStore.Core.Planted, KvStore.Core")?.GetField("Bug");
    private static readonly Lock Gate = new();
    private static string? _enabled;

    private PlantedBug()
    {
    }

    public static PlantedBug Enable(string name)
    {
        Assert.True(Switch is not null, "This test needs the patched source. Run it with eng/plant-bugs.");
        Gate.Enter();
        Switch.SetValue(null, _enabled = name);
        return new PlantedBug();
    }

    /// <summary>For the few bugs that also need a simulated driver to misbehave.</summary>
    public static bool IsEnabled(string name) => _enabled == name;

    public void Dispose()
    {
        Switch!.SetValue(null, _enabled = null);
        Gate.Exit();
    }
}
