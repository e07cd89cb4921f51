// A run takes over the whole thread pool, so parallel tests would block each other.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
