namespace KvStore.Persistence.Storage;

/// <summary>The slices that send their requests together. Owned by <see cref="AppendWaves"/>, which locks it.</summary>
internal sealed class AppendWave
{
    public TaskCompletionSource<AppendWave?> Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>How long it waits for <see cref="ExpectedWrites"/>, once the previous wave has all its replies.</summary>
    public TimeSpan WaitForWrites { get; init; }

    public ITimer? Timer { get; set; }

    /// <summary>The number of slices that have joined it, and have not left it.</summary>
    public int Slices { get; set; }

    public int ExpectedWrites { get; set; }

    /// <summary>Whether several actors write to one of its slices.</summary>
    public bool IsBusy { get; set; }
}
