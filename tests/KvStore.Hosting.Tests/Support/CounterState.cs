namespace KvStore.Hosting.Tests;

/// <summary>The reply of a <see cref="Counter"/>.</summary>
public sealed record CounterState(long Events, string Host);
