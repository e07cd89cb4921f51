namespace KvStore.Core.AntiEntropy;

/// <summary>What a change of one key does to a <see cref="HashTree"/> of any depth.</summary>
/// <param name="Leaf">The key's position in a tree of <see cref="HashTree.MaxDepth"/>.</param>
/// <param name="Difference">The value to add to the sums, modulo 2^64.</param>
/// <param name="Keys">1 if the key was added, -1 if it was removed, and otherwise 0.</param>
internal readonly record struct TreeChange(int Leaf, ulong Difference, int Keys);
