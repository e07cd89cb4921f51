namespace KvStore.Simulator.Expectations;

/// <summary>A reply that a user would not accept.</summary>
/// <param name="Kind">A short name, such as "lost write".</param>
/// <param name="Text">What is wrong, as a sentence that follows the key.</param>
/// <param name="Witness">The call that got the reply.</param>
/// <param name="Causes">The calls that it contradicts.</param>
internal sealed record Violation(string Kind, string Text, UserCall Witness, params UserCall[] Causes);
