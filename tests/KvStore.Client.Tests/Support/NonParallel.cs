namespace KvStore.Client.Tests;

/// <summary>The collection of tests that inspect the whole process, and so must not run in parallel with others.</summary>
[CollectionDefinition(nameof(NonParallel), DisableParallelization = true)]
public sealed class NonParallel;
