# The default values.
{}
