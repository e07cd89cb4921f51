using KvStore.Transport.Loop;

namespace KvStore.Simulator.Worlds;

/// <summary>A scope for work that only the simulator does. What it allocates is not charged to a request's stage.</summary>
internal readonly struct Unmetered(Stage interrupted) : IDisposable
{
    public static Unmetered Begin()
    {
        var scope = new Unmetered(StageMeter.Current);
        StageMeter.Enter(Stage.Other);
        return scope;
    }

    public void Dispose() => StageMeter.Enter(interrupted);
}
