namespace KvStore.Simulator.Worlds;

/// <summary>
/// The failure of a simulated run. The message contains the cause, the time, the options and the command that replays the run.
/// </summary>
internal sealed class SimulationException(string message, Exception? cause = null) : Exception(message, cause);
