namespace KvStore.Hosting;

/// <summary>
/// The value of an option, and whether the application has set it. The configuration binder reads every property and writes it
/// back, so writing a default that has just been read does not set the option. Not thread-safe.
/// </summary>
internal sealed class OptionValue<T>
    where T : notnull
{
    private object? _readDefault;

    /// <summary>Null if the option is not set.</summary>
    public object? Given { get; private set; }

    public T Get(T byDefault) => (T)(Given ?? (_readDefault = byDefault));

    public void Set(T value)
    {
        if (!Equals(value, _readDefault)) Given = value;
        _readDefault = null;
    }
}
