// Clusters that share the processors delay each other's nodes, which then treat their peers as faulty.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
