namespace KvStore.PlantedBugs;

/// <summary>
/// A theory that enables the bug named by its first parameter, <c>bug</c>, and asserts that a checker reports a violation. It
/// also needs the trait <c>Run=Planted</c>, by which eng/plant-bugs selects it.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class PlantedBugTheoryAttribute : TheoryAttribute
{
    public PlantedBugTheoryAttribute() => Skip = PlantedBug.IsAvailable ? null : "Needs the patched source: run eng/plant-bugs.";
}
