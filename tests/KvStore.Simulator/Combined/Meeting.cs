using KvStore.Simulator.Combined.Faults;

namespace KvStore.Simulator.Combined;

/// <summary>A feature had a request in flight while a fault was active.</summary>
internal readonly record struct Meeting(string Feature, FaultKind Fault);
