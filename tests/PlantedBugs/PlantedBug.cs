using System.Reflection;
using KvStore.Core;
using KvStore.Core.Cells;
using Xunit.Sdk;

namespace KvStore.PlantedBugs;

/// <summary>
/// Enables one of the bugs that eng/plant-bugs has patched into its copy of the source, until it is disposed. The switch is
/// global to the process, so only one test holds it at a time.
/// </summary>
internal sealed class PlantedBug : IDisposable
{
    private static readonly FieldInfo? Switch = Type.GetType("KvStore.Core.Planted, KvStore.Core")?.GetField("Bug");
    private static readonly Lock Gate = new();

    private PlantedBug()
    {
    }

    /// <summary>Enables a bug. With null, it only keeps other tests from enabling theirs.</summary>
    public static PlantedBug Enable(string? name)
    {
        Assert.True(Switch is not null, "This test needs the patched source. Run it with eng/plant-bugs.");
        Gate.Enter();
        Set(name);
        return new PlantedBug();
    }

    /// <summary>Whether a failure comes from an assertion or from a check in the product, and not from an accident.</summary>
    public static bool IsDetectedBy(Exception? failure) =>
        failure is XunitException or InvariantViolationException or CellsException
        || (failure?.InnerException is { } cause && IsDetectedBy(cause));

    public void Dispose()
    {
        Set(null);
        Gate.Exit();
    }

    /// <summary>The engine does not reference Core, so its patches read the name from the runtime.</summary>
    private static void Set(string? name)
    {
        Switch!.SetValue(null, name);
        AppContext.SetData("PlantedBug", name);
    }
}
